// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/event_data.hpp"

#include "runtime/json_shape.hpp"
#include "runtime/name_rule.hpp"
#include "runtime/proto_json.hpp"
#include "runtime/spelling.hpp"
#include "runtime/utf8.hpp"

#include <boost/property_tree/json_parser.hpp>
#include <boost/property_tree/ptree.hpp>
#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <vector>

namespace coppice {

namespace {

constexpr size_t max_name_bytes = 64;

const std::vector<std::string>& own_events() {
  static const std::vector<std::string> names{
    "cluster-start", "node-registered",  "node-down",
    "node-left",     "node-regenerated", "service-moved"};
  return names;
}

/// Returns whether only the cluster itself sends events with such a name.
bool is_reserved(std::string_view name) {
  return name.starts_with("cluster-") || name.starts_with("node-")
         || name.starts_with("service-");
}

error no_such_event(const std::string& name) {
  auto meant = nearest(name, own_events());
  std::string all;
  for (auto& x : own_events())
    all += (all.empty() ? "" : ", ") + x;
  return {ec::invalid_argument,
          "there is no event " + in_quotes(name)
            + (meant.empty() ? "; the events of the cluster are " + all
                             : "; did you mean " + in_quotes(meant) + "?")};
}

/// Parses JSON. Values stay as written, so a large number keeps its digits.
std::optional<boost::property_tree::ptree> read(const std::string& data) {
  if (!check_json_depth(data))
    return std::nullopt;
  std::istringstream in{data};
  boost::property_tree::ptree out;
  try {
    boost::property_tree::read_json(in, out);
  } catch (const boost::property_tree::json_parser_error&) {
    return std::nullopt;
  }
  return out;
}

/// Returns a nested list or object as JSON.
std::string nested_value(const google::protobuf::Value& all,
                         std::string_view path) {
  auto* at = &all;
  while (!path.empty()) {
    auto name = path.substr(0, path.find('.'));
    path.remove_prefix(std::min(name.size() + 1, path.size()));
    auto& fields = at->struct_value().fields();
    auto found = fields.find(std::string{name});
    if (found == fields.end())
      return {};
    at = &found->second;
  }
  return to_json(*at);
}

/// The data of an event, each part of which is parsed only once.
class parsed_event {
public:
  explicit parsed_event(const std::string& text)
    : data_(text),
      texts_(read(text)) {
    // nop
  }

  const std::string& data() const {
    return data_;
  }

  std::string get(const std::string& path) {
    auto found = texts_ ? texts_->get_child_optional(path) : boost::none;
    if (!found)
      return {};
    if (found->empty())
      return found->data();
    if (!all_.has_struct_value()
        && !from_json(data_, *all_.mutable_struct_value()))
      return {};
    auto [known, is_new] = nested_.try_emplace(path);
    if (is_new)
      known->second = nested_value(all_, path);
    return known->second;
  }

private:
  std::string data_;

  std::optional<boost::property_tree::ptree> texts_;

  /// Read when the first list or object is needed.
  google::protobuf::Value all_;

  /// Lists and objects as JSON, by path.
  std::map<std::string, std::string> nested_;
};

} // namespace

std::string make_event_data(
  std::initializer_list<std::pair<const char*, std::string>> values) {
  std::string out;
  for (auto& [name, text] : values) {
    google::protobuf::Value value;
    value.set_string_value(text);
    out += (out.empty() ? "{\"" : ",\"") + std::string{name}
           + "\":" + to_json(value);
  }
  return out.empty() ? "{}" : out + "}";
}

std::string event_name(const proto::Event& x) {
  switch (x.kind()) {
    case proto::Event::REGISTERED:
      return "node-registered";
    case proto::Event::DOWN:
      return "node-down";
    case proto::Event::LEFT:
      return "node-left";
    default:
      return x.name();
  }
}

std::string event_data(const proto::Event& x) {
  return x.data().empty()
           ? make_event_data({{"name", event_name(x)}, {"node", x.node()}})
           : x.data();
}

std::string event_value(const std::string& data, std::string_view path) {
  if (data.empty() || path.empty())
    return {};
  // Thousands of jobs, triggers and conditions may ask about the same event.
  thread_local std::optional<parsed_event> last;
  if (!last || last->data() != data)
    last.emplace(data);
  return last->get(std::string{path});
}

result<> check_event_data(const std::string& x) {
  if (x.size() > max_event_data)
    return error{ec::invalid_argument,
                 "the data of an event has at most 16 KiB"
                 ", not "
                   + std::to_string(x.size())
                   + " bytes; store it elsewhere, and send where"};
  if (auto at = first_invalid_utf8(x); at < x.size())
    return error{ec::invalid_argument,
                 "the data of an event is not valid UTF-8 at byte "
                   + std::to_string(at)};
  google::protobuf::Struct all;
  if (auto okay = from_json(x, all); !okay)
    return error{ec::invalid_argument,
                 "the data of an event must be a JSON object, such as"
                 " {\"order\": 17}: "
                   + okay.error().message};
  if (!read(x))
    return error{ec::invalid_argument,
                 "the data of an event is not valid JSON: names and texts need "
                 "double quotes, and no comma may follow the last value"};
  return ok();
}

result<> check_own_event(const std::string& name) {
  if (!is_name(name, max_name_bytes))
    return error{
      ec::invalid_argument,
      in_quotes(name)
        + " is not a valid event name; use 1 to 64 letters, digits, . _"
          " and -"};
  if (is_reserved(name))
    return error{ec::invalid_argument,
                 in_quotes(name)
                   + ": only the cluster itself sends events whose names begin "
                     "with cluster-, node- or service-"};
  return ok();
}

result<> check_event(const std::string& name) {
  auto& own = own_events();
  if (name.starts_with(ended_prefix)
      || std::find(own.begin(), own.end(), name) != own.end())
    return ok();
  return is_reserved(name) ? result<>{no_such_event(name)}
                           : check_own_event(name);
}

} // namespace coppice
