// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/format_needs.hpp"

#include "storage/tables/formats.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/util/json_util.h>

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
  {R"({"node": "a", "delay": "1s", "exec": {"secrets": ["key"]}})", 0},
  {R"({"exec": {"separateStreams": true}})", safe_defaults_format},
  {R"({"retry": {"onceByDefault": true}})", safe_defaults_format},
  {R"({"reuse": true})", safe_defaults_format},
  {R"({"split": {"pieceName": "{{item}}"}})", safe_defaults_format},
  {R"({"exec": {"files": {"inputs": [{"isRow": true}]}}})",
   safe_defaults_format},
};

} // namespace

CAF_TEST(a task needs the same format wherever it stands) {
  for (auto& [task, format] : tasks) {
    CAF_MESSAGE(task);
    CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(task), format);
    auto flow = R"({"jobs": [{}, {"task": )" + task + "}]}";
    for (auto& run : {R"({"flow": {"flow": )" + flow + "}}",
                      R"({"flow": {"flows": [)" + flow + "]}}"})
      CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(run), format);
    for (auto& change : {R"({"put": [)" + flow + "]}",
                         R"({"putTriggers": [{"task": )" + task + "}]}"})
      CAF_CHECK_EQUAL(format_of_change(change), format);
  }
}

CAF_TEST(each and stored rows need their format only in a flow) {
  for (std::string flow :
       {R"({"jobs": [{"each": ["a"]}]})",
        R"({"jobs": [{"task": {"split": {"storedItems": "t"}}}]})"}) {
    CAF_CHECK_EQUAL(format_of_change(R"({"put": [)" + flow + "]}"),
                    safe_defaults_format);
    for (auto& run : {R"({"flow": {"flow": )" + flow + "}}",
                      R"({"flow": {"flows": [)" + flow + "]}}"})
      CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(run), safe_defaults_format);
  }
  CAF_CHECK_EQUAL(
    format_of<proto::TaskSpec>(R"({"split": {"storedItems": "t"}})"), 0u);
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

CAF_TEST(a service needs a format only for its newer keys) {
  CAF_CHECK_EQUAL(format_of<proto::ServiceSpec>(R"({"name": "web"})"), 0u);
  CAF_CHECK_EQUAL(format_of<proto::ServiceSpec>(R"({"dataIsCache": true})"),
                  safe_defaults_format);
}
