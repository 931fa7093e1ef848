// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/definition_owners.hpp"

#include "planning/definition_rules.hpp"
#include "planning/run_owners.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/spec_visitor.hpp"
#include "storage/rows/definition_tables.hpp"

#include <algorithm>
#include <set>

namespace coppice {

namespace {

/// Returns the names whose definitions *x* replaces or removes.
std::set<std::string> replaced_names(const proto::DefinitionCommand& x) {
  std::set<std::string> out;
  for (auto& y : x.put())
    out.insert(y.name());
  for (auto& y : x.put_triggers())
    out.insert(y.name());
  for (auto& y : x.put_calendars())
    out.insert(full_name(y));
  for (auto* names : {&x.remove(), &x.remove_triggers(), &x.remove_calendars()})
    out.insert(names->begin(), names->end());
  return out;
}

/// Returns the authors of the stored flows that the definitions in *x* use.
author_list authors_of_used_flows(const table_view& view,
                                  const proto::DefinitionCommand& x) {
  flow_collector used{view};
  std::set<std::string> replaced;
  for (auto& flow : x.put()) {
    used.replace(flow);
    replaced.insert(flow.name());
  }
  for (auto& flow : x.put())
    used.add_below(flow);
  for (auto& trigger : x.put_triggers())
    if (!trigger.flow().empty())
      used.add(trigger.flow());
  author_list out;
  for (auto& [name, flow] : used.all())
    if (auto row = get_definition(view, definition_kind::flow, name);
        row && !replaced.contains(name)) {
      mark_author(view, *row);
      out.push_back(author_of(*row));
    }
  return out;
}

} // namespace

result<> check_no_private_env(const proto::DefinitionCommand& x) {
  if (any_spec(x, [](auto& y) { return !y.exec().private_env().empty(); }))
    return error{ec::invalid_argument,
                 "definitions are readable by everybody, so they cannot have "
                 "private_env; use a secret"};
  return ok();
}

result<std::vector<std::string>> check_owners(const table_view& view,
                                              const proto::Request& x) {
  auto& change = x.change_flows().change();
  COPPICE_TRY(check_no_private_env(change));
  auto caller = owner_named_by(x.by());
  COPPICE_TRY(check_flow_owners(caller, authors_of_used_flows(view, change)));
  auto is_member = x.role() == proto::MEMBER;
  auto names = replaced_names(change);
  if (is_member)
    for (auto* more : {&change.pause(), &change.resume(), &change.discard()})
      names.insert(more->begin(), more->end());
  std::vector<std::string> out;
  for (auto& name : names)
    for (auto kind : {definition_kind::flow, definition_kind::trigger,
                      definition_kind::calendar}) {
      auto row = get_definition(view, kind, name);
      if (!row || row->owner() == caller)
        continue;
      if (is_member)
        return error{ec::forbidden,
                     name + " belongs to "
                       + (row->owner().empty() ? "nobody" : row->owner())
                       + "; a member can change only their own definitions"};
      if (!row->owner().empty() && !is_owner_wanted(row->owner(), caller))
        out.push_back(name + " belonged to " + row->owner());
    }
  return out;
}

proto::FlowsReply find_origins(const table_view& view,
                               const proto::Request& x) {
  auto caller = owner_named_by(x.by());
  const std::set files(x.flows().files().begin(), x.flows().files().end());
  const std::set sources(x.flows().sources().begin(),
                         x.flows().sources().end());
  proto::FlowsReply out;
  for_each_definition_behind(view, "", [&](auto& row) {
    // One file may hold the import of one crontab after another.
    const auto& source = row.trigger().source();
    auto is_asked = source.empty() || sources.empty()
                      ? files.contains(row.file())
                      : sources.contains(source);
    if (row.owner() != caller || !is_asked)
      return true;
    auto& y = *out.add_origins();
    y.set_kind(row.has_trigger()    ? proto::DefinitionOrigin::TRIGGER
               : row.has_calendar() ? proto::DefinitionOrigin::CALENDAR
                                    : proto::DefinitionOrigin::FLOW);
    y.set_name(row.has_trigger()    ? row.trigger().name()
               : row.has_calendar() ? row.calendar().name()
                                    : row.flow().name());
    y.set_file(row.file());
    return true;
  });
  return out;
}

} // namespace coppice
