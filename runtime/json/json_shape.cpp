// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/json_shape.hpp"

#include "runtime/json/json_tokens.hpp"
#include "runtime/text/spelling.hpp"

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::Duration;
using google::protobuf::FieldDescriptor;
using google::protobuf::Timestamp;

/// Walks JSON tokens while tracking which protobuf field each belongs to.
class json_walker {
public:
  explicit json_walker(const Descriptor& root) : root_(root) {}

  result<> add(std::string_view token, std::string_view previous) {
    if (open_.empty()) {
      if (token == "{")
        open_.emplace_back().type = &root_;
      return ok();
    }
    auto& in = open_.back();
    if (token == "null" && (in.is_list || in.is_map()))
      return refuse(item_name() + " is null; give it a value or leave it out");
    if (token == "[" && in.is_list)
      return refuse(item_name() + " is a list; write its items in its place");
    if (token == "{" && ++objects_ > max_json_objects)
      return refuse("the JSON has more than " + std::to_string(max_json_objects)
                    + " objects");
    if (token == ":")
      return set_key(previous);
    if (token == "[" || token == "{")
      descend(token == "[");
    else if (token == "]" || token == "}")
      open_.pop_back();
    else if (token == ",")
      ++in.index;
    else if (previous == ":" && is_json_string(token)
             && (in.is_at<Duration>() || in.is_at<Timestamp>()))
      times_.push_back({token, json_token_text(token), in.is_at<Timestamp>()});
    return ok();
  }

  std::vector<json_time> take_times() {
    return std::move(times_);
  }

private:
  /// A list or object that is not closed yet.
  struct level {
    bool is_list = false;
    /// Type of the object, or of the items; null for scalars or if unknown.
    const Descriptor* type = nullptr;
    size_t index = 0;
    /// The current key as it is written, and its field if that is known.
    std::string_view key;
    const FieldDescriptor* field = nullptr;
    /// The repeated fields seen in this object, to detect duplicates.
    std::vector<const FieldDescriptor*> lists;

    template <class Message>
    bool is_at() const {
      return field && field->message_type() == Message::descriptor();
    }

    bool is_map() const {
      return type && type->map_key();
    }
  };

  void descend(bool is_list) {
    auto& in = open_.back();
    level next;
    next.is_list = is_list;
    if (in.is_list)
      next.type = in.type;
    else if (in.field)
      next.type = in.field->message_type();
    open_.push_back(next);
  }

  result<> set_key(std::string_view token) {
    auto& in = open_.back();
    in.key = token;
    if (!in.type || in.is_map())
      return ok();
    auto name = json_token_text(token);
    in.field = in.type->FindFieldByCamelcaseName(name);
    if (!in.field)
      in.field = in.type->FindFieldByName(name);
    if (!in.field || !in.field->is_repeated() || in.field->is_map())
      return ok();
    if (std::count(in.lists.begin(), in.lists.end(), in.field) > 0)
      return refuse("is given twice; write one list");
    in.lists.push_back(in.field);
    return ok();
  }

  std::string item_name() const {
    auto& in = open_.back();
    return in.is_list ? "item " + std::to_string(in.index + 1)
                      : in_quotes(json_token_text(in.key));
  }

  /// Returns an error with the current path, such as `tasks[2].exec.argv`.
  error refuse(const std::string& what) const {
    std::string path;
    for (auto& x : open_) {
      auto is_last = &x == &open_.back();
      if (x.field)
        path += "." + x.field->json_name();
      else if (!is_last && x.is_list)
        path += "[" + std::to_string(x.index) + "]";
      else if (!is_last)
        path += "." + in_quotes(json_token_text(x.key));
    }
    return {ec::invalid_argument, path.erase(0, 1) + ": " + what};
  }

  const Descriptor& root_;
  std::vector<level> open_;
  size_t objects_ = 1;
  std::vector<json_time> times_;
};

} // namespace

result<> check_json_depth(std::string_view json) {
  size_t depth = 0;
  while (!json.empty()) {
    auto token = take_json_token(json);
    if (token == "[" || token == "{")
      ++depth;
    else if ((token == "]" || token == "}") && depth > 0)
      --depth;
    if (depth > max_json_depth)
      return error{ec::invalid_argument, "the JSON is nested more than "
                                           + std::to_string(max_json_depth)
                                           + " levels deep"};
  }
  return ok();
}

result<std::vector<json_time>> check_json_shape(std::string_view json,
                                                const Descriptor& type) {
  COPPICE_TRY(check_json_depth(json));
  if (type.file() == google::protobuf::Value::descriptor()->file())
    return std::vector<json_time>{};
  json_walker walker{type};
  for (std::string_view previous; !json.empty();) {
    auto token = take_json_token(json);
    COPPICE_TRY(walker.add(token, std::exchange(previous, token)));
  }
  return walker.take_times();
}

} // namespace coppice
