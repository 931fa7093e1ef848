// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/progress/progress_digest.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

CAF_TEST(a flood wakes the owner once for each kind of news and keeps the last) {
  progress_digest digest;
  auto wakes = 0;
  line_cutter::line line;
  for (auto i = 0; i < 100; ++i) {
    for (auto verb : {"progress ", "stage a ", "message ", "result ",
                      "checkpoint ", "garbage "}) {
      line.text = verb + std::to_string(i);
      wakes += digest.add(line, i) ? 1 : 0;
    }
  }
  CAF_CHECK_EQUAL(wakes, 3);
  CAF_CHECK(digest.take_progress().value().percent() == 99);
  CAF_CHECK(!digest.take_progress());
  CAF_CHECK_EQUAL(digest.last_result().text, "99");
  auto files = digest.take_checkpoints();
  CAF_REQUIRE_EQUAL(files.size(), progress_digest::max_checkpoints);
  CAF_CHECK_EQUAL(files.front(), "99");
  CAF_CHECK(digest.take_complaint());
  CAF_CHECK(!digest.add(line, 100));
  line.text = "checkpoint next";
  CAF_CHECK(digest.add(line, 100));
}

CAF_TEST(a result that cannot be kept replaces the one before it) {
  for (auto& text :
       {"result " + std::string(max_result + 1, 'x'),
        std::string{"result \xFF"}, std::string{"result-lines a\\"},
        std::string{"result cut"}}) {
    progress_digest digest;
    line_cutter::line line;
    line.text = "result first";
    digest.add(line, 0);
    line.text = text;
    line.truncated = text == "result cut";
    CAF_CHECK(digest.add(line, 0));
    CAF_CHECK(digest.take_complaint());
    CAF_CHECK(digest.last_result().text.empty());
    CAF_CHECK(!digest.last_result().lost.empty());
    line.text = "result last";
    line.truncated = false;
    digest.add(line, 0);
    CAF_CHECK(digest.last_result() == result_given{"last"});
  }
}

CAF_TEST(only a result with line breaks is escaped) {
  CAF_CHECK(result_protocol_line("a\\n") == "result a\\n");
  CAF_CHECK(result_protocol_line("a\r\n\\") == "result-lines a\\r\\n\\\\");
}

CAF_TEST(a summary has all that was said even after an exec) {
  progress_digest first;
  for (auto* text : {"stage a weight=3 100", "stage b 0", "checkpoint old",
                     "checkpoint new", "result 42"})
    first.add({text}, 7);
  first.take_news();
  progress_digest second{first.state()};
  second.add({"stage b 50"}, 8);
  second.take_news();
  auto all = second.take_summary();
  CAF_CHECK(all.progress().percent() == 87.5);
  CAF_REQUIRE(all.checkpoints_size() == 1);
  CAF_CHECK(all.checkpoints(0) == "new" && all.named_ms() == 7);
  CAF_CHECK(second.last_result().text == "42");
  CAF_CHECK(progress_digest{}.take_summary().ByteSizeLong() == 0);
}
