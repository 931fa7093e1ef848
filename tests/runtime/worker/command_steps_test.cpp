// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/command_steps.hpp"

#include <caf/test/unit_test.hpp>

#include <csignal>
#include <memory>

using namespace coppice;

CAF_TEST(a thread prepares a command with private values because that syncs) {
  for (auto has_values : {false, true}) {
    auto spec = std::make_shared<proto::TaskSpec>();
    spec->mutable_exec()->add_argv("true");
    if (has_values)
      (*spec->mutable_exec()->mutable_private_env())["KEY"] = "secret";
    worker_actions::start_run start;
    start.spec = spec;
    command_steps steps{start, false};
    command_step step;
    steps.on_start(step);
    CAF_CHECK_EQUAL(steps.job() == command_job::fetch_inputs, has_values);
    CAF_CHECK_EQUAL(steps.phase() == command_phase::launching, !has_values);
  }
}

CAF_TEST(an exit by SIGTERM is held until the node could have got the signal) {
  for (auto is_stopped : {false, true}) {
    auto spec = std::make_shared<proto::TaskSpec>();
    spec->mutable_exec()->add_argv("true");
    worker_actions::start_run start;
    start.spec = spec;
    command_steps steps{start, true};
    command_step step;
    steps.on_start(step);
    steps.on_started(step, 1);
    proto::CommandExited how;
    how.set_signal(SIGTERM);
    steps.on_exit(step, how, false);
    steps.on_tick(step);
    CAF_CHECK(steps.phase() == command_phase::exit_held);
    if (is_stopped)
      steps.on_stop(step, std::chrono::seconds{1}, proto::NODE_DRAINED);
    step.now += command_steps::exit_hold;
    steps.on_tick(step);
    CAF_CHECK(steps.phase() > command_phase::exit_held);
    CAF_CHECK_EQUAL(steps.is_stopped(), is_stopped);
  }
}
