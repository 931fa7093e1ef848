// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_shape.hpp"

#include "proto/http.pb.h"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/item_list.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/struct.pb.h>

#include <string>

using namespace coppice;

namespace {

template <class T = proto::TaskSpec>
std::string parse_error(const std::string& json) {
  T x;
  auto read = from_json(json, x);
  return read ? "" : read.error().message;
}

} // namespace

CAF_TEST(depth is limited outside of strings) {
  std::string deepest(max_json_depth, '[');
  CAF_CHECK(check_json_depth(deepest + R"("\"[", '[' ][)"));
  CAF_CHECK(!check_json_depth(deepest + R"("\\", '"', {)"));
  CAF_CHECK_EQUAL(parse_error<google::protobuf::Struct>("{a:" + deepest),
                  "the JSON is nested more than 100 levels deep");
}

CAF_TEST(what protobuf would drop or flatten is refused) {
  CAF_CHECK_EQUAL(
    parse_error<proto::SubmitTasks>(
      R"({"tasks":[{},{"exec":{"argv":["a",null]}}]})"),
    "tasks[1].exec.argv: item 2 is null; give it a value or leave it out");
  CAF_CHECK_EQUAL(parse_error(R"({exec:{"\u0065nv":{'A':null}}})"),
                  "exec.env: 'A' is null; give it a value or leave it out");
  CAF_CHECK_EQUAL(parse_error(R"({"labels":["a",[]]})"),
                  "labels: item 2 is a list; write its items in its place");
  CAF_CHECK_EQUAL(parse_error(R"({"exec":{"argv":["a"],"argv":["b"]}})"),
                  "exec.argv: is given twice; write one list");
}

CAF_TEST(null is accepted for a whole field and in free JSON) {
  CAF_CHECK_EQUAL(parse_error(R"({"labels":null,"exec":{"env":null}})"), "");
  CAF_CHECK_EQUAL(parse_error(R"({exec:{argv:["null"],env:{"null":""}}})"), "");
  CAF_CHECK_EQUAL(parse_error<google::protobuf::Struct>(
                    R"({"fields":{"a":null},"b":[null,[1]]})"),
                  "");
}

CAF_TEST(the number of objects is limited) {
  std::string json = "{tasks:[";
  for (size_t i = 1; i < max_json_objects; ++i)
    json += "{},";
  auto& type = *proto::SubmitTasks::descriptor();
  CAF_CHECK(check_json_shape(json, type));
  CAF_CHECK(!check_json_shape(json + "{}", type));
}

CAF_TEST(only durations are rewritten) {
  proto::TaskSpec x;
  CAF_REQUIRE(from_json(
    R"({text:"1m",delay:"1\u006d",timeouts:{total:'1h',stall:"1.0005s"}})", x));
  CAF_CHECK(x.text() == "1m");
  CAF_CHECK(x.delay().seconds() == 60);
  CAF_CHECK(x.timeouts().total().seconds() == 3'600);
  CAF_CHECK(x.timeouts().stall().nanos() == 500'000);
  CAF_CHECK(parse_error(R"({colour:1,delay:"1m"})").starts_with("colour"));
}

CAF_TEST(a list of items has the same limit on depth) {
  auto deep = parse_split(std::string(101, '[') + std::string(101, ']'));
  CAF_REQUIRE(!deep);
  CAF_CHECK(deep.error().message.find("100") != std::string::npos);
  CAF_CHECK(parse_split("[[1], [2]]").has_value());
}
