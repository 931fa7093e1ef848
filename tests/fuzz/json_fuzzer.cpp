// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_cutter.hpp"
#include "runtime/json/json_shape.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/spec_json.hpp"
#include "tests/fuzz/property.hpp"

#include <google/protobuf/struct.pb.h>

#include <algorithm>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

using google::protobuf::Value;
using items = std::vector<json_cutter::item>;

size_t depth_of(const Value& x) {
  size_t below = 0;
  for (auto& y : x.list_value().values())
    below = std::max(below, depth_of(y));
  for (auto& [key, y] : x.struct_value().fields())
    below = std::max(below, depth_of(y));
  return x.has_list_value() || x.has_struct_value() ? below + 1 : 0;
}

const Value& member(const Value& x, const std::string& key) {
  auto& fields = x.struct_value().fields();
  return fields.contains(key) ? fields.at(key) : Value::default_instance();
}

void check_depth(const std::string& text, const Value& parsed) {
  auto deepest = std::string(max_json_depth - depth_of(parsed), '[') + text;
  require(check_json_depth(deepest) && !check_json_depth('[' + deepest),
          "the depth is what protobuf sees");
}

void check_item(const std::string& text) {
  proto::TaskSpec spec;
  auto is_spec = read_spec(text, spec).has_value();
  Value parsed;
  if (!from_json(text, parsed))
    return;
  check_depth(text, parsed);
  auto& argv = member(member(parsed, "exec"), "argv");
  if (!is_spec || !argv.has_list_value())
    return;
  auto& words = argv.list_value().values();
  require(std::equal(words.begin(), words.end(), spec.exec().argv().begin(),
                     spec.exec().argv().end(),
                     [](auto& x, auto& y) {
                       return x.has_string_value() && x.string_value() == y;
                     }),
          "a command has the words that were written");
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  auto whole = cut_in_pieces<json_cutter, items>(text, size);
  require(whole == cut_in_pieces<json_cutter, items>(text, size % 7 + 1),
          "items do not depend on how the text arrives");
  size_t bytes = 0;
  for (auto& x : whole) {
    bytes += x.text.size();
    check_item(x.text);
  }
  require(bytes <= size + 1, "items are no larger than the text");
  return 0;
}
