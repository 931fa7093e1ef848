// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_file.hpp"

#include "config/definitions/flow_keys.hpp"
#include "config/definitions/trigger_keys.hpp"
#include "config/node/task_options.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/schedule.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// Reads the keys at the top of a file.
void read_root(toml_reader& in, const toml_value& root,
               proto::DefinitionCommand& out) {
  proto::Flow flow;
  const toml_value* triggers = nullptr;
  const toml_value* calendars = nullptr;
  flow_reader reader{in, flow};
  auto keys = reader.keys();
  keys.emplace_back("trigger", toml_reader::keep(triggers));
  keys.emplace_back("calendar", toml_reader::keep(calendars));
  in.each(root, "", keys);
  reader.finish();
  if (triggers)
    read_triggers(in, *triggers, flow, out);
  if (calendars)
    read_calendars(in, *calendars, out);
  // Any other key means that the file defines a flow.
  auto is_flow = flow.ByteSizeLong() > 0;
  if (is_flow || (!triggers && !calendars))
    *out.add_put() = std::move(flow);
}

result<> check_schedule_times(const proto::Schedule& x,
                              const calendar_finder& find) {
  auto times = COPPICE_TRY(schedule::make(x, find));
  return times.check_use();
}

/// Replaces control characters in an error message; a quoted key may have them.
error on_one_line(error x) {
  auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7F; };
  std::replace_if(x.message.begin(), x.message.end(), is_control, '?');
  return x;
}

void add_warnings(definition_file& file) {
  auto add = [&](const std::string& text) {
    file.warnings.push_back(file.locate({ec::invalid_argument, text}).message);
  };
  for (auto& x : file.change.put())
    std::ranges::for_each(warnings_of(x), add);
  for (auto& x : file.change.put_triggers())
    for (auto& text : warnings_of(x))
      add("trigger." + x.name() + "." + text);
}

result<> check_definitions(const proto::DefinitionCommand& change) {
  // The cluster may know calendars that the file does not have.
  const proto::Calendar unknown;
  std::map<std::string_view, const proto::Calendar*> own;
  for (auto& x : change.put_calendars())
    own.emplace(x.name(), &x);
  auto find = [&](const std::string& calendar) {
    auto found = own.find(calendar);
    return found == own.end() ? &unknown : found->second;
  };
  auto refuse = [](const std::string& path, const error& x) {
    return error{x.code, path + x.message};
  };
  for (auto& x : change.put_calendars())
    COPPICE_TRY(check_calendar(x));
  for (auto& x : change.put()) {
    COPPICE_TRY(plan_flow(x));
    if (auto okay = check_schedule_times(x.trigger(), find);
        x.has_trigger() && !okay)
      return refuse("trigger.", okay.error());
    COPPICE_TRY(check_new_definition(x, [](auto&) { return nullptr; }));
  }
  for (auto& x : change.put_triggers()) {
    auto path = "trigger." + x.name() + ".";
    if (auto okay = check_schedule_times(x.schedule(), find); !okay)
      return refuse(path, okay.error());
    if (auto okay = check_new_definition(x); !okay)
      return refuse(path, okay.error());
    // Only the cluster knows whether a flow exists.
    if (auto okay = check_trigger(x, [](auto&) { return nullptr; });
        !okay && x.flow().empty())
      return refuse(path, okay.error());
  }
  return ok();
}

std::string key_named_in_error(const error& x) {
  return x.message.substr(0, x.message.find(": "));
}

/// Removes the value with a full key, such as `jobs.post.label`.
void erase_key(toml_value& table, std::string_view key) {
  auto dot = key.find('.');
  auto found
    = std::ranges::find(table.items, key.substr(0, dot), &toml_value::name);
  if (found == table.items.end())
    return;
  if (dot == std::string_view::npos)
    table.items.erase(found);
  else
    erase_key(*found, key.substr(dot + 1));
}

/// Returns whether a job adds to the option's default instead of replacing it.
bool extends_default(std::string_view option) {
  return std::ranges::any_of(task_option_table(), [&](auto& x) {
    return x.key == option
           && (x.value.shape == option_shape::list
               || x.value.shape == option_shape::table);
  });
}

/// Reads *file* again without a job's *key*, if that adds entries to a list or
/// table from the defaults. An error that remains comes from the defaults.
std::optional<definition_file> without_own_entries(const definition_file& file,
                                                   const std::string& key) {
  auto option = key.substr(key.rfind('.') + 1);
  if (!key.starts_with("jobs.") || !extends_default(option)
      || !file.lines.contains(key)
      || !file.lines.contains("defaults." + option))
    return std::nullopt;
  auto root = parse_toml(file.text, file.name);
  if (!root)
    return std::nullopt;
  erase_key(root.value(), key);
  toml_reader in{file.name};
  definition_file out{file.name, {}, {}, {}, {}};
  read_root(in, root.value(), out.change);
  out.lines = std::move(in.lines());
  return out;
}

} // namespace

error definition_file::locate(const error& x) const {
  // A missing key has no line number. Use the line of its default, or else that
  // of the enclosing section.
  auto key = key_named_in_error(x);
  auto found = lines.find(key);
  if (found == lines.end() && key.starts_with("jobs."))
    found = lines.find("defaults" + key.substr(key.rfind('.')));
  for (; found == lines.end() && !key.empty(); found = lines.find(key))
    key.resize(key.rfind('.') == std::string::npos ? 0 : key.rfind('.'));
  auto line = found == lines.end() ? "" : std::to_string(found->second) + ": ";
  return on_one_line(
    {x.code, name + ":" + (line.empty() ? " " : line) + x.message});
}

result<> definition_file::check() const {
  return check_with(check_definitions);
}

result<> definition_file::check_with(
  const std::function<result<>(const proto::DefinitionCommand&)>& test) const {
  auto okay = test(change);
  if (okay)
    return okay;
  auto& why = okay.error();
  if (auto other = without_own_entries(*this, key_named_in_error(why)))
    if (auto again = test(other->change);
        !again && again.error().message == why.message)
      return other->locate(why);
  return locate(why);
}

result<definition_file> parse_definition_file(std::string_view text,
                                              const std::string& name) {
  toml_reader in{name};
  auto root = parse_toml(text, name);
  if (!root)
    return on_one_line(root.error());
  definition_file out{name, {}, {}, {}, std::string{text}};
  read_root(in, root.value(), out.change);
  if (!in.okay())
    return on_one_line(in.okay().error());
  if (root.value().items.empty())
    return error{ec::invalid_argument, name + ": defines nothing"};
  out.lines = std::move(in.lines());
  out.warnings = std::move(in.warnings());
  add_warnings(out);
  return out;
}

} // namespace coppice
