// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/event/event_data.hpp"

#include "runtime/event/failed_events.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/json/json_members.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <optional>
#include <vector>

namespace coppice {

namespace {

constexpr size_t max_event_name_bytes = 64;

const std::vector<std::string>& own_events() {
  static const std::vector<std::string> names{
    "cluster-start",  "node-registered",  "node-down",
    "node-left",      "node-regenerated", "service-moved",
    "service-failed", "service-deployed", "service-deploy-failed"};
  return names;
}

/// Returns whether only the cluster itself sends events with such a name.
bool is_reserved(std::string_view name) {
  return name.starts_with("cluster-") || name.starts_with("node-")
         || name.starts_with("service-");
}

error no_such_event(const std::string& name) {
  auto meant = nearest(name, own_events());
  auto all = join(own_events(), ", ");
  return {ec::invalid_argument,
          "there is no event " + in_quotes(name)
            + (meant.empty() ? "; the events of the cluster are " + all
                             : "; did you mean " + in_quotes(meant) + "?")};
}

/// The data of an event, each part of which is parsed only once.
class parsed_event {
public:
  explicit parsed_event(const std::string& text) : root_{text} {
    // nop
  }

  const std::string& data() const {
    return root_.json;
  }

  /// Returns a field as JSON; null if there is none.
  const std::string* find(std::string_view path) {
    auto* at = &root_;
    for (size_t begin = 0; at && begin <= path.size();) {
      auto name = path.substr(begin, path.find('.', begin) - begin);
      at = find_field(*at, name);
      begin += name.size() + 1;
    }
    return at ? &at->json : nullptr;
  }

private:
  struct value {
    std::string json;
    std::string name{};
    /// Sorted by name, once they are needed.
    std::vector<value> fields{};
  };

  static value* find_field(value& x, std::string_view name) {
    if (x.fields.empty() && trim_json(x.json).starts_with('{')) {
      for (auto& member : json_members(x.json))
        x.fields.push_back({std::move(member.json), std::move(member.name)});
      std::ranges::stable_sort(x.fields, {}, &value::name);
    }
    auto found = std::ranges::lower_bound(x.fields, name, {}, &value::name);
    return found != x.fields.end() && found->name == name ? &*found : nullptr;
  }

  value root_;
};

std::string_view without_event_default(std::string_view path) {
  return trim(path.substr(0, path.find(default_mark)), space_or_tab);
}

/// See `event_value`.
std::optional<std::string> find_event_value(const std::string& data,
                                            std::string_view path) {
  // Thousands of jobs, triggers and conditions may ask about the same event.
  thread_local std::optional<parsed_event> last;
  if (!last || last->data() != data)
    last.emplace(data);
  auto field = without_event_default(path);
  auto* json = field.empty() ? nullptr : last->find(field);
  if (auto mark = path.find(default_mark);
      mark != path.npos && (!json || *json == "null" || *json == R"("")"))
    return std::string{
      trim(path.substr(mark + default_mark.size()), space_or_tab)};
  return json ? json_value_text(*json) : std::nullopt;
}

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
  return find_event_value(data, path).value_or("");
}

result<std::string> event_placeholder(const std::string& data,
                                      std::string_view name,
                                      missing_field rule) {
  constexpr std::string_view prefix = "event.";
  if (name == "event")
    return data;
  if (!name.starts_with(prefix))
    return error{ec::not_found,
                 in_quotes("{{" + std::string{name} + "}}") + " has no value"};
  if (without_event_default(name) == "event.result"
      && event_value(data, "name").starts_with(ended_prefix))
    if (auto why = event_value(data, "result_lost"); !why.empty())
      return error{ec::invalid_argument, "'{{event.result}}' is lost: " + why};
  auto path = name.substr(prefix.size());
  auto value = find_event_value(data, path);
  if (value || rule == missing_field::is_empty)
    return std::move(value).value_or("");
  return error{ec::invalid_argument,
               (data.empty()
                  ? "no event started this run, so there is no field "
                  : "the event has no field ")
                 + in_quotes(path) + "; if it is optional, write "
                 + in_quotes("{{" + std::string{name} + ":-DEFAULT}}")};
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
  if (!is_json_value(x))
    return error{ec::invalid_argument,
                 "the data of an event is not valid JSON: names and texts need "
                 "double quotes, and no comma may follow the last value"};
  return ok();
}

result<> check_own_event(const std::string& name) {
  if (!is_name(name, max_event_name_bytes))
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
  if (name.starts_with(failed_prefix))
    return check_failed_event(name);
  if (is_task_event(name))
    return check_task_event(name);
  auto& own = own_events();
  if (name.starts_with(ended_prefix)
      || std::find(own.begin(), own.end(), name) != own.end())
    return ok();
  return is_reserved(name) ? result<>{no_such_event(name)}
                           : check_own_event(name);
}

} // namespace coppice
