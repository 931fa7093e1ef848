// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_change.hpp"

#include "runtime/json/proto_json.hpp"
#include "runtime/spec/spec_json.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

proto::TaskSpec spec_from(const std::string& json) {
  proto::TaskSpec out;
  CAF_REQUIRE(read_spec(json, out));
  return out;
}

/// Returns *spec* with the change *json* applied, or the reason for rejecting
/// the change.
result<proto::TaskSpec> changed(const std::string& spec,
                                const std::string& json) {
  auto out = spec_from(spec);
  auto change = read_change(json);
  auto okay = change ? check_change(change.value(), out) : change.error();
  if (!okay)
    return okay.error();
  apply_change(change.value(), out);
  return out;
}

std::string refusal_of(const std::string& spec, const std::string& json) {
  auto out = changed(spec, json);
  return out ? "" : out.error().message;
}

const std::string command = R"({"kind": "exec", "priority": 2,
  "labels": ["a=b"], "timeouts": {"total": "60s", "stall": "5s"},
  "exec": {"argv": ["a", "b"], "env": {"A": "1", "B": "2"},
           "resources": {"ramBytes": 100, "ramMaxBytes": 200},
           "files": {"outputs": ["x", "y"], "inputs": [
             {"path": "src", "tree": "1"}, {"path": "data", "tree": "2"}]}}})";

} // namespace

CAF_TEST(a change leaves the options that it does not name) {
  auto wanted = spec_from(command);
  CAF_CHECK_EQUAL(to_json(changed(command, "{}").value().timeouts()),
                  to_json(wanted.timeouts()));
  auto x = changed(command, R"({"timeouts": {"total": "2h"}})").value();
  CAF_CHECK_EQUAL(x.timeouts().total().seconds(), 7'200);
  CAF_CHECK_EQUAL(x.timeouts().stall().seconds(), 5);
  CAF_CHECK(x.priority() == 2 && x.exec().argv_size() == 2);
}

CAF_TEST(a default value removes an option) {
  auto x = changed(command, R"({"priority": 0, "labels": []})").value();
  CAF_CHECK(x.priority() == 0 && x.labels().empty());
}

CAF_TEST(inputs and variables are replaced by name and outputs as a whole) {
  auto x = changed(command, R"({"exec": {"env": {"B": "3"}, "files": {
    "outputs": ["z"], "inputs": [{"path": "./src/", "tree": "3"}]}}})")
             .value()
             .exec();
  CAF_CHECK(x.env().at("A") == "1" && x.env().at("B") == "3");
  CAF_CHECK(x.files().outputs_size() == 1 && x.files().outputs(0) == "z");
  CAF_REQUIRE_EQUAL(x.files().inputs_size(), 2);
  CAF_CHECK(x.files().inputs(0).tree() == "2");
  CAF_CHECK(x.files().inputs(1).tree() == "3");
}

CAF_TEST(memory above the old maximum removes that maximum) {
  auto with_ram = [](int bytes) {
    return changed(command, R"({"exec": {"resources": {"ram_bytes": )"
                              + std::to_string(bytes) + "}}}")
      .value()
      .exec()
      .resources();
  };
  CAF_CHECK_EQUAL(with_ram(150).ram_max_bytes(), 200u);
  CAF_CHECK_EQUAL(with_ram(300).ram_max_bytes(), 0u);
}

CAF_TEST(no field is accepted and ignored) {
  for (std::string json :
       {R"({"product": "q"})", R"({"idempotencyKey": "k"})",
        R"({"kind": "noop"})", R"({"split": {"count": 3}})",
        R"({"split": {"maxFailed": "3"}})", R"({"text": "a"})",
        R"({"exec": {"env": {}}})", R"({"priorty": 1})", "[]"})
    CAF_CHECK(!refusal_of(command, json).empty());
  CAF_CHECK_EQUAL(refusal_of(R"({"text": "a"})", R"({"exec": {"argv": []}})"),
                  "command: only a command has it");
  CAF_CHECK(refusal_of(R"({"flow": {}})", R"({"weight": 2})")
              .ends_with("name one of its jobs as RUN/JOB"));
}

CAF_TEST(the description has old and new values but not those of variables) {
  std::string json = R"({"priority": 2, "timeouts": {"total": "2h"},
                         "exec": {"env": {"A": "private"}}})";
  auto text = describe_change(read_change(json).value(), spec_from(command),
                              changed(command, json).value());
  CAF_CHECK(text.find("timeout 1m -> 2h") != std::string::npos);
  CAF_CHECK(text.find("env A") != std::string::npos);
  CAF_CHECK(text.find("pri") == std::string::npos);
}
