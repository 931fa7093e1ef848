// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/trigger_keys.hpp"

#include "config/definitions/task_keys.hpp"
#include "runtime/spec/option_fields.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

using std::chrono::milliseconds;

constexpr std::array<std::pair<std::string_view, proto::Missed>, 3> missed{{
  {"once", proto::MISSED_ONCE},
  {"skip", proto::MISSED_SKIP},
  {"all", proto::MISSED_ALL},
}};

constexpr std::array<std::pair<std::string_view, proto::Overlap>, 4> overlaps{{
  {"allow", proto::OVERLAP_ALLOW},
  {"skip", proto::OVERLAP_SKIP},
  {"queue", proto::OVERLAP_QUEUE},
  {"replace", proto::OVERLAP_REPLACE},
}};

constexpr std::array<std::pair<std::string_view, proto::NodeShare>, 3> shares{{
  {"any", proto::NODES_ANY},
  {"quorum", proto::NODES_QUORUM},
  {"all", proto::NODES_ALL},
}};

toml_reader::key_readers schedule_keys(toml_reader& in, proto::Schedule& to) {
  constexpr milliseconds second{1'000};
  return {
    {"cron", in.texts([&](auto x) { to.add_cron(x); })},
    {"every", in.duration(second, [&] { return to.mutable_every(); })},
    {"at", in.texts([&](auto x) { to.add_at(x); })},
    {"zone", in.text([&](auto x) { to.set_zone(x); })},
    {"except", in.texts([&](auto x) { to.add_except(x); })},
    {"jitter",
     in.duration(milliseconds{0}, [&] { return to.mutable_jitter(); })},
    {"missed",
     in.word<proto::Missed>(missed, "rule", [&](auto x) { to.set_missed(x); })},
    {"within", in.duration(second, [&] { return to.mutable_within(); })},
    {"overlap", in.word<proto::Overlap>(overlaps, "rule",
                                        [&](auto x) { to.set_overlap(x); })},
    {"on", in.texts([&](auto x) { to.add_on(x); })},
    {"when", in.texts([&](auto x) { to.add_when(x); })},
    {"where", in.text([&](auto x) { to.set_where(x); })},
    {"needs", in.word<proto::NodeShare>(shares, "share",
                                        [&](auto x) { to.set_needs(x); })},
    {"complete", in.word<proto::NodeShare>(
                   shares, "share", [&](auto x) { to.set_complete(x); })},
  };
}

/// Refuses the options in the section of a trigger that starts a flow.
void refuse_task_options(toml_reader& in, const std::string& path,
                         const toml_value& section,
                         const proto::TaskSpec& task) {
  constexpr auto why
    = "this trigger starts a flow; set this option in the file of the flow";
  for (auto& x : section.items)
    if (has_option(task, x.name))
      return in.refuse(path + "." + x.name, x, why);
  in.refuse(path, section, why);
}

void read_trigger(toml_reader& in, const std::string& name, const toml_value& x,
                  proto::Trigger& out) {
  out.set_name(name);
  auto& task = *out.mutable_task();
  auto keys = schedule_keys(in, *out.mutable_schedule());
  task_reader reader{in, x, task};
  std::ranges::move(reader.keys(), std::back_inserter(keys));
  keys.emplace_back("source", in.text([&](auto y) { out.set_source(y); }));
  keys.emplace_back("flow", in.text([&](auto y) { out.set_flow(y); }));
  keys.emplace_back("with", in.texts_by_name(*out.mutable_with()));
  in.each(x, "trigger." + name, keys);
  reader.finish("trigger." + name);
  if (!has_work(task)) {
    // The jobs of a flow have labels of their own.
    out.mutable_schedule()->mutable_labels()->Swap(task.mutable_labels());
    if (task.ByteSizeLong() > 0 && !out.flow().empty())
      refuse_task_options(in, "trigger." + name, x, task);
    out.clear_task();
  }
}

} // namespace

void read_triggers(toml_reader& in, const toml_value& x, proto::Flow& flow,
                   proto::DefinitionCommand& out) {
  if (!x.is_table())
    return in.refuse("trigger", x, "must be a section");
  toml_value own;
  in.each_section(x, "trigger", [&](auto& name, auto& y) {
    if (name.find('/') != std::string::npos)
      read_trigger(in, name, y, *out.add_put_triggers());
    else if (flow.name().empty())
      in.refuse("trigger." + name, y,
                "belongs to no product or flow; begin the section with "
                "[trigger.\"PRODUCT/NAME\"]");
    else
      own.items.push_back(y);
  });
  if (!own.items.empty()) {
    auto& rules = *flow.mutable_trigger();
    auto keys = schedule_keys(in, rules);
    keys.emplace_back("label", in.texts([&](auto y) { rules.add_labels(y); }));
    in.each(own, "trigger", keys);
  }
}

void read_calendars(toml_reader& in, const toml_value& x,
                    proto::DefinitionCommand& out) {
  in.each_section(x, "calendar", [&](auto& name, auto& y) {
    auto& calendar = *out.add_put_calendars();
    calendar.set_name(name);
    in.each(y, "calendar." + name,
            {{"dates", in.texts([&](auto z) { calendar.add_dates(z); })}});
  });
}

} // namespace coppice
