// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/actors/services/process_run_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace coppice::test::process_runs;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(process_state_tests, process_runs::fixture)

CAF_TEST(a process with a state is ready once it has it back) {
  keep_state();
  log->problem = "no";
  start();
  CAF_CHECK_EQUAL(log->restored, 0u);
  log->problem.clear();
  make_healthy();
  CAF_CHECK_EQUAL(log->restored, 1u);
  pass(options.tick);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
}

CAF_TEST(a state may take longer to come back than the process to start) {
  keep_state();
  log->restoring = 60s;
  start();
  pass(4s);
  make_healthy();
  pass(59s);
  CAF_CHECK(log->stopped.empty());
  CAF_CHECK_EQUAL(status(), proto::SERVICE_STARTING);
  pass(2s);
  CAF_CHECK_EQUAL(log->restored, 1u);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
}

CAF_TEST(a process that is deaf while it takes its state back goes on) {
  keep_state();
  log->restoring = 60s;
  start();
  make_healthy();
  make_healthy(false);
  pass(61s);
  CAF_CHECK_EQUAL(log->restored, 1u);
  CAF_CHECK(log->stopped.empty());
  make_healthy();
  CAF_CHECK_EQUAL(status(), proto::SERVICE_READY);
}

CAF_TEST(a process that does not take its state back has failed) {
  keep_state();
  log->problem = "it says 500";
  start();
  make_healthy();
  CAF_REQUIRE_EQUAL(log->stopped.size(), 1u);
  exit_with(0);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
  auto says_why = why().find("it says 500") != std::string::npos;
  CAF_CHECK(says_why);
}

CAF_TEST(a process that ends before its state is saved has failed) {
  keep_state();
  log->problem = "not yet";
  start();
  log->problem.clear();
  make_healthy();
  log->problem = "not yet";
  leave();
  exit_with(137);
  CAF_CHECK_EQUAL(status(), proto::SERVICE_FAILED);
}

CAF_TEST(a process is not stopped before its state is saved) {
  keep_state();
  start();
  make_healthy();
  pass(options.tick);
  log->problem = "the cluster does not answer";
  leave();
  pass(120s);
  CAF_CHECK(log->stopped.empty());
  CAF_CHECK(log->captured > 60 && log->captured < 130);
  log->problem.clear();
  pass(2s);
  CAF_CHECK_EQUAL(log->stopped.size(), 1u);
}

CAF_TEST(a process whose state cannot be saved is stopped in the end) {
  options.save_patience = 20s;
  keep_state();
  start();
  make_healthy();
  pass(options.tick);
  log->problem = "the cluster does not answer";
  leave();
  pass(options.save_patience + 31s);
  CAF_CHECK_EQUAL(log->stopped.size(), 1u);
}

CAF_TEST(the state is saved after the last answer) {
  keep_state();
  start();
  make_healthy();
  pass(options.tick);
  auto busy = services->find(second)->in_flight;
  *busy = 1;
  leave();
  pass(1s);
  CAF_CHECK_EQUAL(log->captured, 0u);
  *busy = 0;
  pass(options.tick + options.tick);
  CAF_CHECK_EQUAL(log->captured, 1u);
  CAF_CHECK_EQUAL(log->stopped.size(), 1u);
}

CAF_TEST(a process that cannot save its state says why it does not stop) {
  keep_state();
  start();
  make_healthy();
  pass(options.tick);
  log->problem = "it says 500";
  leave();
  CAF_CHECK_EQUAL(
    log->news.back().warning,
    "it waits to stop, because its state cannot be saved: it says 500");
}

CAF_TEST_FIXTURE_SCOPE_END()
