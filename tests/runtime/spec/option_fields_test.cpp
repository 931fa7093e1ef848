// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/option_fields.hpp"

#include "runtime/json/proto_json.hpp"
#include "runtime/spec/spec_json.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <chrono>
#include <string>

using namespace coppice;

namespace {

proto::TaskSpec spec_from(const std::string& json) {
  proto::TaskSpec out;
  CAF_REQUIRE(read_spec(json, out));
  return out;
}

std::string work_of(const std::string& json) {
  auto x = spec_from(json);
  keep_only_result_fields(x);
  return to_json(x);
}

/// Returns the key of an option in *exec* that needs a missing one, or "".
std::string unmet_in(const std::string& exec) {
  auto* field = find_unmet_requirement(spec_from(R"({"exec":)" + exec + "}"));
  return field == nullptr ? "" : std::string{field->key};
}

void check_rewrite(const std::string& message, const std::string& wanted) {
  auto found = with_option_keys({ec::invalid_argument, message}).message;
  CAF_CHECK_EQUAL(found, wanted);
}

} // namespace

CAF_TEST(each row names a field of the spec) {
  for (auto& field : option_fields()) {
    CAF_CHECK(!has_option({}, field.key));
    // `input` and `readonly_input` share one field of the spec.
    CAF_CHECK(key_for_field(field.path)
              == (field.key == "readonly_input" ? "input" : field.key));
  }
}

CAF_TEST(a row sets its field or appends to it) {
  proto::TaskSpec x;
  auto set = [&](std::string_view key, const field_value& value) {
    auto all = option_fields();
    std::ranges::find(all, key, &option_field::key)->set(x, value);
  };
  set("priority", -3);
  set("retry_on", int64_t{proto::RETRY_NEVER});
  set("timeout", std::chrono::milliseconds{1'500});
  set("ram", int64_t{1} << 40);
  set("memory_growth", 1.5);
  set("preemptible", 1);
  set("continue_on", 85);
  set("label", "a=b");
  set("label", "c=d");
  set("input", "src");
  auto found = to_json(x);
  auto wanted = to_json(spec_from(R"({"priority": -3, "labels": ["a=b", "c=d"],
    "retry": {"retryOn": "RETRY_NEVER"}, "timeouts": {"total": "1.5s"},
    "exec": {"resources": {"ramBytes": "1099511627776"}, "continueOn": [85],
             "limits": {"memoryGrowth": 1.5}, "preemptible": true,
             "files": {"inputs": [{"path": "src"}]}}})"));
  CAF_CHECK_EQUAL(found, wanted);
}

CAF_TEST(where and how long a task runs is not part of its work) {
  CAF_CHECK(work_of(R"({"exec": {"argv": ["a"]}})") == work_of(R"({
    "priority": 1, "labels": ["a=b"], "pools": ["p:1"], "node": "n",
    "weight": 2, "timeouts": {"total": "1s", "stop": "1s"}, "delay": "1s",
    "retry": {"attempts": 2}, "notBefore": "2030-01-01T00:00:00Z",
    "exec": {"argv": ["a"], "limits": {"openFiles": 9}, "stopSignal": "INT",
             "resources": {"cpus": 2}, "preemptible": true,
             "files": {"outputs": ["o"], "resumeEvery": "1s"}}})"));
  CAF_CHECK(work_of(R"({"text": "a", "weight": 2})")
            == work_of(R"({"text": "a"})"));
  CAF_CHECK(work_of(R"({"text": "a"})") != work_of(R"({"text": "b"})"));
}

CAF_TEST(what a command reads is part of its work) {
  for (std::string exec :
       {R"("argv": ["a"])", R"("script": "a")", R"("env": {"A": "b"})",
        R"("secrets": ["A"])", R"("folder": "/a")", R"("stdin": "YQ==")",
        R"("runsIn": {"image": "a"})", R"("runsIn": {"setup": {"path": "a"}})",
        R"("files": {"inputs": [{"path": "a"}]})",
        R"("files": {"excludes": ["a"]})", R"("files": {"resume": ["a"]})"})
    CAF_CHECK(work_of(R"({"exec": {)" + exec + "}}")
              != work_of(R"({"exec": {}})"));
}

CAF_TEST(an option needs one of the options that it requires) {
  CAF_CHECK(unmet_in(R"({"files": {"excludes": ["a"]}})").empty());
  CAF_CHECK(
    unmet_in(R"({"files": {"resumeEvery": "0s", "resume": ["b"]}})").empty());
  CAF_CHECK(unmet_in(R"({"files": {"resumeEvery": "0s"}})") == "resume_every");
  CAF_CHECK(unmet_in(R"({"runsIn": {"login": "A"}})") == "image_login");
  CAF_CHECK(unmet_in(R"({"runsIn": {"login": "A", "archive": {}}})").empty());
}

CAF_TEST(an error gets keys in place of paths) {
  check_rewrite("exec.files.resume is bad", "resume: is bad");
  check_rewrite("exec.files.resume_every is bad", "resume_every: is bad");
  check_rewrite("labels[3] is 'retry.backoff'", "label: is 'retry.backoff'");
  check_rewrite("exec.env['A B'] is bad", "env: 'A B' is bad");
  check_rewrite("retry.backoff exceeds retry.max_backoff",
                "backoff: exceeds 'max_backoff'");
  check_rewrite("image_login: is bad", "image_login: is bad");
  check_rewrite("sleep is missing", "kind: sleep is missing");
}
