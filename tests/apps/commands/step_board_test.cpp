// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/step_board.hpp"

#include "apps/render/text.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

using lines = std::vector<std::string>;

proto::Task step(const std::string& name, proto::TaskState state) {
  proto::Task out;
  out.set_name(name);
  out.set_state(state);
  return out;
}

/// Returns a job with 100 pieces, of which the first 10 are reused.
proto::Task align(uint32_t done, proto::TaskState state = proto::RUNNING) {
  auto out = step("align", state);
  out.mutable_pieces()->set_count(100);
  out.mutable_pieces()->set_succeeded(done);
  out.mutable_pieces()->set_reused(10);
  out.mutable_progress()->set_percent(done);
  return out;
}

} // namespace

CAF_TEST(a job without pieces counts as one) {
  work_counts x;
  CAF_CHECK_EQUAL(x.text(), "0 ran");
  auto reused = step("index", proto::SUCCEEDED);
  reused.set_reason(proto::REUSED);
  for (auto& job : {reused, step("qc", proto::SUCCEEDED),
                    align(30, proto::TIMED_OUT), step("merge", proto::SKIPPED)})
    x.add(job);
  CAF_CHECK_EQUAL(x.text(), "21 ran, 11 reused, 1 failed, 1 skipped");
}

CAF_TEST(without a terminal a job gets a line for each quarter) {
  step_board x;
  auto at = [&](uint32_t done) {
    return x.update({align(done), step("merge", proto::WAITING)}, 0);
  };
  CAF_CHECK_EQUAL(at(12), lines{"align: 12 of 100: 2 ran, 10 reused"});
  CAF_CHECK_EQUAL(at(24), lines{});
  CAF_CHECK_EQUAL(at(25), lines{"align: 25 of 100: 15 ran, 10 reused"});
}

CAF_TEST(a small terminal shows the running jobs) {
  std::vector jobs(9, step("done", proto::SUCCEEDED));
  jobs.push_back(align(50));
  step_board x;
  x.update(jobs, 0);
  auto frame = x.frame({true, 30, 5}, 0, "a note");
  CAF_REQUIRE_EQUAL(frame.size(), 4u);
  CAF_CHECK(frame[1].starts_with("align  50 of 100"));
  CAF_CHECK_LESS_OR_EQUAL(display_width(frame[1]), 30u);
  CAF_CHECK_EQUAL(frame[2], "and 8 more");
}
