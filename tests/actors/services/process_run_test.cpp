// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/actors/services/process_run_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace coppice::test::process_runs;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(process_run_tests, process_runs::fixture)

CAF_TEST(a command is told its port and who it is) {
  (*options.start.spec.mutable_environment())["MODE"] = "fast";
  start();
  auto here = services->find(second);
  CAF_REQUIRE(here);
  CAF_CHECK(here->port != 0);
  CAF_CHECK(!here->handle);
  auto port = std::to_string(here->port);
  CAF_CHECK_EQUAL(command().argv(1), "--listen=127.0.0.1:" + port);
  std::map<std::string, std::string> environment;
  for (auto& x : command().environment())
    environment[x.name()] = x.value();
  std::map<std::string, std::string> expected{{"MODE", "fast"},
                                              {"PORT", port},
                                              {"COPPICE_SERVICE", "web"},
                                              {"COPPICE_INSTANCE", "1"},
                                              {"COPPICE_EPOCH", "4"}};
  CAF_CHECK(std::filesystem::is_directory(environment["COPPICE_DATA"]));
  environment.erase("COPPICE_DATA");
  CAF_CHECK(environment == expected);
  CAF_CHECK(std::filesystem::is_empty(command().working_folder()));
  auto output = (folder.path() / "services" / "web-1.log").string();
  CAF_CHECK_EQUAL(command().log_file(), output);
}

CAF_TEST(it is ready as long as it is healthy) {
  start();
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STARTING);
  pass(1s);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STARTING);
  make_healthy();
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
  make_healthy(false);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_UNHEALTHY);
  CAF_CHECK(!why().empty());
  make_healthy();
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
  auto said = log->news.size();
  pass(1s);
  CAF_CHECK_EQUAL(log->news.size(), said);
}

CAF_TEST(what is not healthy in time after its start is stopped and failed) {
  start();
  pass(4900ms);
  CAF_CHECK(log->stopped.empty());
  pass(200ms);
  CAF_REQUIRE_EQUAL(log->stopped.size(), 1u);
  CAF_CHECK_EQUAL(log->stopped[0].grace_ms(), 3'000u);
  CAF_CHECK(!services->find(second));
  exit_with(0);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
  CAF_CHECK_EQUAL(why().find("it did not become healthy in time"), 0u);
}

CAF_TEST(who ends by itself has failed and the end of its output is told) {
  start();
  make_healthy();
  std::ofstream{folder.path() / "services" / "web-1.log"}
    << std::string(1'000, 'x') << "\nlast but one\nno such table\n";
  exit_with(3);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
  CAF_MESSAGE(why());
  CAF_CHECK_EQUAL(why().find("it ended with exit code 3"), 0u);
  auto end = std::string{"ends with: last but one | no such table"};
  auto is_told = why().size() > end.size()
                 && why().substr(why().size() - end.size()) == end;
  CAF_CHECK(is_told);
  CAF_CHECK(!services->find(second));
}

CAF_TEST(a command that cannot be started has failed and says why) {
  launch();
  launch_event x;
  x.event.mutable_not_started()->set_id(command().id());
  x.event.mutable_not_started()->set_reason("there is no such program");
  tell(x);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
  CAF_CHECK_EQUAL(why(), "there is no such program");
  CAF_CHECK(!services->find(second));
}

CAF_TEST(who leaves gets no more requests and answers those that it has) {
  start();
  make_healthy();
  auto busy = services->find(second)->in_flight;
  ++*busy;
  leave();
  CAF_CHECK(!services->find(second));
  pass(1s);
  CAF_CHECK(log->stopped.empty());
  --*busy;
  pass(options.tick);
  CAF_REQUIRE_EQUAL(log->stopped.size(), 1u);
  CAF_CHECK_EQUAL(log->stopped[0].grace_ms(), 3'000u);
  CAF_CHECK(status() != proto::SERVICE_STOPPED);
  exit_with(143);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STOPPED);
}

CAF_TEST(who leaves does not wait longer than an answer may take) {
  options.start.spec.set_request_timeout_ms(2'000);
  start();
  make_healthy();
  auto busy = services->find(second)->in_flight;
  ++*busy;
  leave();
  pass(1900ms);
  CAF_CHECK(log->stopped.empty());
  pass(200ms);
  CAF_CHECK_EQUAL(log->stopped.size(), 1u);
}

CAF_TEST(who is told to leave before it runs is not offered) {
  launch();
  leave();
  launch_event x;
  x.event.mutable_started()->set_id(command().id());
  tell(x);
  CAF_CHECK(!services->find(second));
  exit_with(0);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STOPPED);
}

CAF_TEST(a command does not outlive who runs it) {
  start();
  end(run);
  consume_messages();
  CAF_REQUIRE_EQUAL(log->stopped.size(), 1u);
  CAF_CHECK_EQUAL(log->stopped[0].grace_ms(), 0u);
  CAF_CHECK(!services->find(second));
}

CAF_TEST(who is ended is killed and has stopped when it is gone) {
  start();
  make_healthy();
  ++*services->find(second)->in_flight;
  self->send(run, end_service{"it is elsewhere"});
  consume_messages();
  CAF_CHECK(!services->find(second));
  CAF_REQUIRE_EQUAL(log->stopped.size(), 1u);
  CAF_CHECK_EQUAL(log->stopped[0].grace_ms(), 0u);
  pass(1s);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
  exit_with(137);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STOPPED);
  CAF_CHECK_EQUAL(why(), "it is elsewhere");
}

CAF_TEST(the launcher knows until when an exclusive command may run) {
  auto now = 100s;
  auto lease = std::make_shared<lease_end>([&] { return now; });
  lease->set(108s);
  options.start.lease = lease;
  start();
  CAF_CHECK_EQUAL(command().ends_at_ns(), 108'000'000'000);
  CAF_CHECK(services->find(second)->may_serve());
  lease->set(110s);
  self->send(run, still_owner{});
  consume_messages();
  CAF_REQUIRE_EQUAL(log->renewed.size(), 1u);
  CAF_CHECK_EQUAL(log->renewed[0].id(), command().id());
  CAF_CHECK_EQUAL(log->renewed[0].ends_at_ns(), 110'000'000'000);
  // The node was frozen, and the launcher killed the command.
  now = 111s;
  CAF_CHECK(!services->find(second)->may_serve());
  exit_with(137);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STOPPED);
  CAF_CHECK_EQUAL(why(), "its lease expired");
}

CAF_TEST(other commands run without an end) {
  start();
  self->send(run, still_owner{});
  consume_messages();
  CAF_CHECK_EQUAL(command().ends_at_ns(), 0);
  CAF_CHECK(log->renewed.empty());
}

CAF_TEST(without a launcher it has failed) {
  start();
  end(launcher);
  consume_messages();
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
  CAF_CHECK_EQUAL(why(), "the launcher is gone");
}

CAF_TEST(output that is large is rotated at a start) {
  auto file = folder.path() / "services" / "web-1.log";
  std::filesystem::create_directories(file.parent_path());
  std::ofstream{file} << "kept";
  launch();
  CAF_CHECK_EQUAL(std::filesystem::file_size(file), 4u);
  std::filesystem::resize_file(file, (uintmax_t{16} << 20) + 1);
  end(run);
  consume_messages();
  log->launched.clear();
  launch();
  CAF_CHECK(!exists(file));
  CAF_CHECK(exists(file += ".1"));
}

CAF_TEST(the port is also filled into the environment) {
  (*options.start.spec.mutable_environment())["AT"] = "localhost:{port}";
  options.start.spec.add_hosts("app.example.org");
  start();
  auto here = services->find(second).value();
  CAF_CHECK(command().environment(0).value()
            == "localhost:" + std::to_string(here.port));
  CAF_CHECK_EQUAL(here.health_host, "app.example.org");
}

CAF_TEST(a daemon without a port is ready while it runs) {
  options.start.spec.set_without_port(true);
  start();
  pass(10s);
  CAF_CHECK(status() == proto::SERVICE_READY);
  for (auto& x : command().environment())
    CAF_CHECK(x.name() != "PORT");
}

CAF_TEST(streams must end after the drain and other requests need not) {
  start();
  make_healthy();
  auto here = services->find(second).value();
  ++*here.in_flight;
  leave();
  pass(2900ms);
  CAF_CHECK(!*here.ends_streams);
  pass(10s);
  CAF_CHECK(here.ends_streams->load());
  CAF_CHECK(log->stopped.empty());
}

CAF_TEST(a process that hangs gets no time for its requests) {
  start();
  make_healthy();
  ++*services->find(second)->in_flight;
  services->record({second, 4}, [](auto& x) { x.silence = 60s; });
  pass(options.tick);
  CAF_CHECK(why() == "it has not answered for more than 1m");
  leave();
  CAF_CHECK_EQUAL(log->stopped.size(), 1u);
}

CAF_TEST(requests that all time out are a warning until one is answered) {
  start();
  make_healthy();
  auto meter = services->find(second)->answers;
  meter->judge(false);
  meter->judge(false);
  pass(options.tick);
  CAF_CHECK(status() == proto::SERVICE_READY);
  CAF_CHECK_EQUAL(log->news.back().warning,
                  "all its requests time out after 30s");
  meter->judge(true);
  pass(options.tick);
  CAF_CHECK(log->news.back().warning.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
