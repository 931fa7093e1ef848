// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How commands end, and which processes must not outlive them.

#include "runtime/os/boot_time.hpp"
#include "tests/apps/launcher/launcher_fixture.hpp"

#include <fstream>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::launcher_fixture {
  /// Writes the script NAME.sh, which writes its pid into the file NAME and
  /// then ignores SIGTERM, SIGHUP and SIGINT until it is killed.
  void write_stubborn(const std::string& name) {
    std::ofstream{path(name + ".sh")} << "trap '' TERM HUP INT\necho $$ > "
                                      << name
                                      << "\nwhile :; do sleep 1; done\n";
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(launcher_end_tests, fixture)

CAF_TEST(a stop is friendly at first) {
  start(
    shell(1, "trap 'echo message bye >&3; exit 3' TERM; echo message ready >&3;"
             " while :; do sleep 0.01; done"));
  started();
  CAF_CHECK_EQUAL(message(), "ready");
  stop(1, 60'000);
  CAF_CHECK_EQUAL(message(), "bye");
  CAF_CHECK_EQUAL(exited().code(), 3);
}

CAF_TEST(a stop at once after the start is not lost) {
  for (uint64_t id = 1; id <= 20; ++id) {
    start(shell(id, "exec sleep 1000"));
    stop(id, 60'000);
    started();
    CAF_CHECK_EQUAL(exited().signal(), SIGTERM);
  }
}

CAF_TEST(who ignores a stop is killed when the grace is over) {
  auto x = shell(
    1, "trap '' TERM; echo message ready >&3; while :; do sleep 1; done");
  start(x);
  started();
  CAF_CHECK_EQUAL(message(), "ready");
  stop(1, 50);
  CAF_CHECK_EQUAL(exited().signal(), SIGKILL);
}

CAF_TEST(a command that nobody renews is killed at its end) {
  auto x = shell(1, "trap '' TERM; while :; do sleep 1; done");
  auto end = read_boot_time() + 5s;
  x.set_ends_at_ns(end.count());
  start(x);
  started();
  CAF_CHECK_EQUAL(exited().signal(), SIGKILL);
  CAF_CHECK(read_boot_time() >= end);
}

CAF_TEST(a command that is renewed goes on) {
  auto x = shell(1, "while [ ! -e go ]; do sleep 0.01; done; exit 3");
  x.set_working_folder(folder.path().string());
  auto end = read_boot_time() + 5s;
  x.set_ends_at_ns(end.count());
  start(x);
  proto::LaunchRequest request;
  request.mutable_renew()->set_id(1);
  request.mutable_renew()->set_ends_at_ns((end + 1h).count());
  send_request(request);
  // A second command, with the original end, shows that this has passed.
  auto y = shell(2, "sleep 1000");
  y.set_ends_at_ns(end.count());
  start(y);
  started();
  started();
  auto first = exited();
  CAF_CHECK_EQUAL(first.id(), 2u);
  std::ofstream{path("go")} << "now";
  CAF_CHECK_EQUAL(exited().code(), 3);
}

CAF_TEST(a second stop shortens the grace) {
  start(shell(
    1, "trap '' TERM; echo message ready >&3; while :; do sleep 1; done"));
  started();
  message();
  stop(1, 3600'000);
  stop(1, 0);
  stop(1, 3600'000);
  CAF_CHECK_EQUAL(exited().signal(), SIGKILL);
}

CAF_TEST(a stop of a command that has ended is ignored) {
  CAF_CHECK_EQUAL(run(shell(1, "exit 0")), 0);
  stop(1, 0);
  stop(99, 0);
  CAF_CHECK_EQUAL(run(shell(2, "exit 0")), 0);
}

CAF_TEST(nothing of the group outlives its leader) {
  write_stubborn("member");
  auto x = shell(1, "sh member.sh & until test -s member; do sleep 0.01; done;"
                    " exit 4");
  x.set_working_folder(folder.path());
  CAF_CHECK_EQUAL(run(x), 4);
  CAF_CHECK(!test::is_alive(test::pid_in(path("member"))));
}

CAF_TEST(a daemon that left the group dies with its command) {
  // The other command shows that not everything is killed.
  start(shell(7, "exec sleep 1000"));
  auto other = started().pid();
  write_stubborn("daemon");
  auto x = shell(1, "(setsid sh daemon.sh &); until test -s daemon; do"
                    " sleep 0.01; done; exit 4");
  x.set_working_folder(folder.path());
  CAF_CHECK_EQUAL(run(x), 4);
  CAF_CHECK(!test::is_alive(test::pid_in(path("daemon"))));
  CAF_CHECK(test::is_alive(other));
}

CAF_TEST(when the node dies nothing survives) {
  for (auto name : {"leader", "member", "daemon", "hidden"})
    write_stubborn(name);
  auto x = shell(1, "sh member.sh & (setsid sh daemon.sh &);"
                    " (setsid env -i sh hidden.sh &); exec sh leader.sh");
  x.set_working_folder(folder.path());
  start(x);
  auto leader = started().pid();
  CAF_CHECK_EQUAL(leader, test::pid_in(path("leader")));
  std::vector<pid_t> all{leader};
  for (auto name : {"member", "daemon", "hidden"})
    all.push_back(test::pid_in(path(name)));
  for (auto pid : all)
    CAF_CHECK(test::is_alive(pid));
  socket.reset();
  CAF_CHECK_EQUAL(launcher->wait(), 0);
  for (auto pid : all)
    CAF_CHECK(!test::is_alive(pid));
}

CAF_TEST(friendly signals do not end a launcher) {
  CAF_CHECK_EQUAL(run(shell(1, "exit 0")), 0); // Shows that it is up.
  for (auto x : {SIGTERM, SIGINT, SIGHUP, SIGQUIT})
    launcher->signal(x);
  CAF_CHECK_EQUAL(run(shell(1, "exit 0")), 0);
}

CAF_TEST(garbage counts as the death of the node) {
  start(shell(1, "exec sleep 1000"));
  auto pid = started().pid();
  send_bytes("GET / HTTP/1.1\r\n\r\n");
  CAF_CHECK_EQUAL(launcher->wait(), 0);
  CAF_CHECK(!test::is_alive(pid));
}

CAF_TEST(a command dies with a launcher that is killed) {
  start(shell(1, "exec sleep 1000"));
  auto pid = started().pid();
  launcher->signal(SIGKILL);
  CAF_CHECK_EQUAL(launcher->wait(), 1009);
  CAF_CHECK(test::eventually([&] { return !test::is_alive(pid); }));
}

CAF_TEST(a stop gives the whole group its time) {
  auto x = shell(1, "(trap 'sleep 0.2; echo result saved >&3; exit' TERM;"
                    " echo message ready >&3; while :; do sleep 0.01; done) &"
                    " wait");
  start(x);
  started();
  message();
  stop(1, 60'000);
  auto end = exited();
  CAF_CHECK(end.signal() == SIGTERM && end.result() == "saved");
}

CAF_TEST(leftovers may finish for a while) {
  for (auto is_awaited : {false, true}) {
    auto x = shell(1, "(setsid sh -c 'sleep 0.2; echo result sent >&3' &)");
    x.mutable_leftovers()->set_linger_ms(is_awaited ? 0 : 60'000);
    x.mutable_leftovers()->set_are_awaited(is_awaited);
    start(x);
    started();
    auto end = exited();
    CAF_CHECK(end.result() == "sent" && end.left_behind().empty());
  }
}

CAF_TEST(a process without its session and environment is known by its output) {
  auto x
    = shell(1, "(setsid env -i sh -c ': >ready; sleep 0.5; : >done' 3>&- &);"
               " until test -e ready; do sleep 0.01; done");
  x.set_working_folder(folder.path());
  x.mutable_leftovers()->set_are_awaited(true);
  run(x);
  CAF_CHECK(std::filesystem::exists(path("done")));
}

CAF_TEST(leftovers that stay get SIGTERM and are named) {
  auto x = shell(1, "(trap 'echo result saved >&3; exit' TERM; : >ready;"
                    " while :; do sleep 0.01; done) &"
                    " until test -e ready; do sleep 0.01; done");
  x.set_working_folder(folder.path());
  x.mutable_leftovers()->set_grace_ms(60'000);
  start(x);
  started();
  auto end = exited();
  CAF_REQUIRE(end.result() == "saved" && end.left_behind_size() > 0);
  CAF_CHECK(end.left_behind(0).ends_with(" (sh)"));
}

CAF_TEST(no grace extends a lease) {
  write_stubborn("member");
  auto x = shell(1, "sh member.sh & until test -s member; do sleep 0.01; done");
  x.set_working_folder(folder.path());
  x.mutable_leftovers()->set_grace_ms(3600'000);
  x.set_ends_at_ns((read_boot_time() + 5s).count());
  run(x);
  CAF_CHECK(!test::is_alive(test::pid_in(path("member"))));
}

CAF_TEST(a command is killed when the node has seen it above its memory) {
  auto x = shell(1, "exec sleep 600");
  x.mutable_limits()->set_ram_bytes(100);
  start(x);
  CAF_CHECK(started().guard() == proto::NOTES);
  for (uint64_t bytes : {100, 130, 20}) {
    proto::LaunchRequest request;
    request.mutable_memory()->set_id(1);
    request.mutable_memory()->set_bytes(bytes);
    send_request(request);
  }
  auto end = exited();
  CAF_CHECK(end.exceeded_ram() && end.peak_bytes() == 130);
}

CAF_TEST_FIXTURE_SCOPE_END()
