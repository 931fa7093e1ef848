// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render_flow.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

CAF_TEST(a long chain continues at the left margin) {
  proto::DefinitionRow x;
  for (auto i = 0; i < 1'000; ++i) {
    auto& job = *x.mutable_flow()->add_jobs();
    job.set_name("j" + std::to_string(i));
    if (i > 0)
      job.add_after("j" + std::to_string(i - 1));
  }
  auto text = render_flow(x, 0);
  CAF_CHECK(text.size() < 200'000);
  for (auto* part : {"+- j40", "\nj41 ", "after j40\n", "j999"})
    CAF_CHECK(text.find(part) != std::string::npos);
}

CAF_TEST(a run shows which work was reused or skipped) {
  std::vector<proto::Task> jobs(2);
  for (auto& x : jobs)
    x.set_state(proto::SUCCEEDED);
  jobs[0].set_reused_from("1.1.9");
  jobs[0].set_result("42");
  jobs[1].mutable_pieces()->set_succeeded(5);
  jobs[1].mutable_pieces()->set_reused(3);
  jobs[1].mutable_pieces()->set_skipped(1);
  auto text = render_run({}, jobs, 0);
  CAF_CHECK(text.contains("reused from 1.1.9; 42\n"));
  CAF_CHECK(text.contains("2 ran, 3 reused, 1 skipped\n"));
}

CAF_TEST(a run that waits for other runs is not shown as running) {
  proto::Task run;
  run.set_state(proto::RUNNING);
  run.set_queued(true);
  run.set_submitted_ms(1'000);
  auto text = render_run(run, {}, 4'000);
  CAF_CHECK(text.find("queued for 3.0s") != std::string::npos);
}
