// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/progress/progress_digest.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

CAF_TEST(a flood wakes the owner once for each kind of news and keeps the last) {
  progress_digest digest;
  auto wakes = 0;
  proto::CommandLine line;
  for (auto i = 0; i < 100; ++i) {
    for (auto verb : {"progress ", "stage a ", "message ", "result ",
                      "checkpoint ", "garbage "}) {
      line.set_text(verb + std::to_string(i));
      wakes += digest.add(line, i) ? 1 : 0;
    }
  }
  CAF_CHECK_EQUAL(wakes, 3);
  CAF_CHECK(digest.take_progress().value().percent() == 99);
  CAF_CHECK(!digest.take_progress());
  CAF_CHECK_EQUAL(digest.result_text(), "99");
  auto files = digest.take_checkpoints();
  CAF_REQUIRE_EQUAL(files.size(), progress_digest::max_checkpoints);
  CAF_CHECK_EQUAL(files.front(), "99");
  CAF_CHECK(digest.take_complaint());
  CAF_CHECK(!digest.add(line, 100));
  line.set_text("checkpoint next");
  CAF_CHECK(digest.add(line, 100));
}
