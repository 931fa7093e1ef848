// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/format_needs.hpp"

#include "storage/tables/formats.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <string>
#include <utility>

using namespace coppice;

namespace {

template <class T>
uint32_t format_of(const std::string& json) {
  T x;
  CAF_REQUIRE(google::protobuf::util::JsonStringToMessage(json, &x).ok());
  return format_needed_by(x).format;
}

uint32_t format_of_change(const std::string& json) {
  return format_of<proto::DefinitionCommand>(json);
}

const std::pair<std::string, uint32_t> tasks[] = {
  {R"({"exec": {"argv": ["true"]}})", 0},
  {R"({"delay": "1s"})", pauses_format},
  {R"({"split": {"count": 2}})", pieces_format},
  {R"({"pools": ["db"]})", pieces_format},
  {R"({"exec": {"limits": {"memoryGrowth": 2}}})", pieces_format},
  {R"({"node": "a"})", scripts_format},
  {R"({"exec": {"script": "true"}})", scripts_format},
  {R"({"exec": {"secrets": ["key"]}})", trust_format},
  {R"({"exec": {"resources": {"gpus": 1}}})", resources_format},
  {R"({"exec": {"files": {"outputs": ["a"]}}})", files_format},
  {R"({"keep": "60s"})", changes_format},
  {R"({"retry": {"onceByDefault": true}})", safe_defaults_format},
  {R"({"node": "a", "delay": "1s", "exec": {"secrets": ["key"]}})",
   trust_format},
};

} // namespace

CAF_TEST(a task needs the same format wherever it stands) {
  for (auto& [task, format] : tasks) {
    CAF_MESSAGE(task);
    CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(task), format);
    auto flow = R"({"jobs": [{}, {"task": )" + task + "}]}";
    auto in_flow = std::max(format, flows_format);
    CAF_CHECK_EQUAL(
      format_of<proto::TaskSpec>(R"({"flow": {"flow": )" + flow + "}}"),
      in_flow);
    CAF_CHECK_EQUAL(
      format_of<proto::TaskSpec>(R"({"flow": {"flows": [)" + flow + "]}}"),
      in_flow);
    CAF_CHECK_EQUAL(format_of_change(R"({"put": [)" + flow + "]}"), in_flow);
    auto in_trigger = std::max(format, triggers_format);
    CAF_CHECK_EQUAL(
      format_of_change(R"({"putTriggers": [{"task": )" + task + "}]}"),
      in_trigger);
  }
}

CAF_TEST(a schedule needs the same format in a flow and in a trigger) {
  const std::pair<std::string, uint32_t> schedules[] = {
    {"{}", triggers_format},
    {R"({"at": ["2036-05-01T10:00:00Z"]})", triggers_format},
    {R"({"on": ["arrived"]})", events_format},
    {R"({"at": ["2036-05-01T10:00:00.000Z"]})", scripts_format},
    {R"({"on": ["failed:ops/*"]})", causes_format},
  };
  for (auto& [rules, format] : schedules) {
    CAF_MESSAGE(rules);
    CAF_CHECK_EQUAL(
      format_of_change(R"({"put": [{"trigger": )" + rules + "}]}"), format);
    CAF_CHECK_EQUAL(
      format_of_change(R"({"putTriggers": [{"schedule": )" + rules + "}]}"),
      format);
  }
}

CAF_TEST(raw values and defaults need their format) {
  CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(
                    R"({"split": {"count": 2}, "text": "{{piece:raw}}"})"),
                  safe_defaults_format);
  for (auto* change :
       {R"({"put": [{"jobs": [{"task": {"text": "{{a:raw}}"}}]}]})",
        R"({"put": [{"trigger": {"when": ["{{event.a:-0}} > 1"]}}]})",
        R"({"putTriggers": [{"with": {"a": "{{event.a:-}}"}}]})",
        R"({"putTriggers": [{"task": {"text": "{{event.a:-}}"}}]})"})
    CAF_CHECK_EQUAL(format_of_change(change), safe_defaults_format);
}

CAF_TEST(options for a nested flow need the format of scripts) {
  std::string flow = R"({"jobs": [{"options": {}}]})";
  CAF_CHECK_EQUAL(format_of_change(R"({"put": [)" + flow + "]}"),
                  scripts_format);
  CAF_CHECK_EQUAL(
    format_of<proto::TaskSpec>(R"({"flow": {"flows": [)" + flow + "]}}"),
    scripts_format);
}

CAF_TEST(a service needs a format only for its newer keys) {
  CAF_CHECK_EQUAL(format_of<proto::ServiceSpec>(R"({"name": "web"})"), 0u);
  CAF_CHECK_EQUAL(format_of<proto::ServiceSpec>(R"({"secrets": ["key"]})"),
                  trust_format);
}
