// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/command_steps.hpp"

#include <caf/test/unit_test.hpp>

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
