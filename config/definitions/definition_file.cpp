// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_file.hpp"

#include "config/definitions/flow_keys.hpp"
#include "config/definitions/trigger_keys.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/schedule.hpp"

#include <algorithm>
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

result<> check_times(const proto::Schedule& x, const calendar_finder& find) {
  auto times = schedule::make(x, find);
  return times ? times.value().check_use() : times.error();
}

/// Masks control characters, which a key in quotes may have.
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

} // namespace

error definition_file::locate(const error& x) const {
  // A missing key has no line, but the default for it does, or else the section
  // that lacks it.
  auto key = x.message.substr(0, x.message.find(": "));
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
  // The cluster may know calendars that the file does not have.
  const proto::Calendar unknown;
  std::map<std::string_view, const proto::Calendar*> own;
  for (auto& x : change.put_calendars())
    own.emplace(x.name(), &x);
  auto find = [&](const std::string& calendar) {
    auto found = own.find(calendar);
    return found == own.end() ? &unknown : found->second;
  };
  auto refuse = [this](const std::string& path, const error& x) {
    return locate({x.code, path + x.message});
  };
  for (auto& x : change.put_calendars())
    if (auto okay = check_calendar(x); !okay)
      return locate(okay.error());
  for (auto& x : change.put()) {
    if (auto plan = plan_flow(x); !plan)
      return locate(plan.error());
    if (auto okay = check_times(x.trigger(), find); x.has_trigger() && !okay)
      return refuse("trigger.", okay.error());
    if (auto okay = check_new_definition(x, [](auto&) { return nullptr; });
        !okay)
      return locate(okay.error());
  }
  for (auto& x : change.put_triggers()) {
    auto path = "trigger." + x.name() + ".";
    if (auto okay = check_times(x.schedule(), find); !okay)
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

result<definition_file> parse_definition_file(std::string_view text,
                                              const std::string& name) {
  toml_reader in{name};
  auto root = parse_toml(text, name);
  if (!root)
    return on_one_line(root.error());
  definition_file out{name, {}, {}, {}};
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
