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

/// Stand for the features of the newest format, one for each predicate.
constexpr format_row sample_features[] = {
  {.what = "reuse", .in_task = [](auto& x) { return x.reuse(); }},
  {.what = "--discard",
   .in_change = [](auto& x) { return x.discard_size() > 0; }},
  {.what = "data = cache",
   .in_service = [](auto& x) { return x.data_is_cache(); }},
  {.what = "runs", .in_flow = [](auto& x) { return x.runs() > 0; }},
};

template <class T>
T parse_json(const std::string& json) {
  T x;
  CAF_REQUIRE(google::protobuf::util::JsonStringToMessage(json, &x).ok());
  return x;
}

template <class T>
uint32_t format_of(const std::string& json) {
  return format_needed_by(parse_json<T>(json), sample_features).format;
}

uint32_t format_of_change(const std::string& json) {
  return format_of<proto::DefinitionCommand>(json);
}

const std::pair<std::string, uint32_t> tasks[] = {
  {R"({"exec": {"argv": ["true"]}})", 0},
  {R"({"reuse": true})", tables_format},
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

CAF_TEST(a flow needs the same format in a definition and in a run) {
  const std::string flow = R"({"runs": 1})";
  CAF_CHECK_EQUAL(format_of_change(R"({"put": [)" + flow + "]}"),
                  tables_format);
  for (auto& run : {R"({"flow": {"flow": )" + flow + "}}",
                    R"({"flow": {"flows": [)" + flow + "]}}"})
    CAF_CHECK_EQUAL(format_of<proto::TaskSpec>(run), tables_format);
}

CAF_TEST(a request needs the format of what it carries and names the feature) {
  auto feature_in = [](const proto::Request& x) -> std::string {
    return format_needed_by(x, sample_features).what;
  };
  for (auto [json, what] :
       {std::pair{R"({"changeFlows": {"change": {"discard": ["p/t"]}}})",
                  "--discard"},
        {R"({"change": {"change": {"values": {"reuse": true}}}})", "reuse"},
        {R"({"service": {"apply": {"dataIsCache": true}}})", "data = cache"},
        {R"({"service": {"apply": {"name": "web"}}})", ""}})
    CAF_CHECK_EQUAL(feature_in(parse_json<proto::Request>(json)), what);
  proto::Request submit;
  for (auto& [task, format] : tasks)
    submit.mutable_submit()->add_specs(
      parse_json<proto::TaskSpec>(task).SerializeAsString());
  CAF_CHECK_EQUAL(feature_in(submit), "reuse");
}
