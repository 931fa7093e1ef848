// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_json.hpp"

#include "runtime/json/proto_json.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

proto::TaskSpec read(std::string_view json) {
  proto::TaskSpec x;
  auto done = read_spec(json, x);
  CAF_CHECK_EQUAL(done ? "" : done.error().message, "");
  return x;
}

std::string complaint(std::string_view json) {
  proto::TaskSpec x;
  auto done = read_spec(json, x);
  return done ? "" : done.error().message;
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(durations are written as everywhere) {
  auto x = read(R"({"timeouts":{"total":"1h30m","stall":"10ms"},)"
                R"("retry":{"backoff":"90s","maxBackoff":"1.5s"},)"
                R"("exec":{"argv":["a"],"env":{"total":"1h"}}})");
  CAF_CHECK_EQUAL(x.timeouts().total().seconds(), 5'400);
  CAF_CHECK_EQUAL(x.timeouts().stall().nanos(), 10'000'000);
  CAF_CHECK_EQUAL(x.retry().backoff().seconds(), 90);
  CAF_CHECK_EQUAL(x.retry().max_backoff().nanos(), 500'000'000);
  CAF_CHECK_EQUAL(x.exec().env().at("total"), "1h");
  proto::SubmitTasks all;
  CAF_CHECK(read_specs(R"({"tasks":[{"timeouts":{"no_answer":"2m"}}]})", all));
  CAF_CHECK_EQUAL(all.tasks(0).timeouts().no_answer().seconds(), 120);
  CAF_CHECK(has(complaint(R"({"timeouts":{"total":"soon"}})"), "1h30m"));
}

CAF_TEST(a command is a list and one word is one) {
  auto word = read(R"({"exec":{"argv":"/bin/true"}})");
  CAF_CHECK_EQUAL(word.exec().argv(0), "/bin/true");
  auto blank = read(R"({"exec":{"argv":["/my tools/x"]}})");
  CAF_CHECK_EQUAL(blank.exec().argv(0), "/my tools/x");
  auto why = complaint(R"({"exec":{"argv" : "ls /tmp"}})");
  CAF_CHECK(has(why, "'ls /tmp'") && has(why, "[\"ls\", \"/tmp\"]"));
  proto::SubmitTasks all;
  CAF_CHECK(!read_specs(R"({"tasks":[{"exec":{"argv":"ls /tmp"}}]})", all));
}

CAF_TEST(what is wrong says what to do) {
  CAF_CHECK(has(complaint(R"({"colour":1})"), "docs/reference/commands.md"));
  CAF_CHECK(has(complaint("[]"), "one object in braces"));
  CAF_CHECK(has(complaint(R"({"kind":"exec")"), "not closed"));
  CAF_CHECK(has(complaint("{\"kind\":\"\xff\"}"), "invalid UTF-8 at byte 10"));
}
