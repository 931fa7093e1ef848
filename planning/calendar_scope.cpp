// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/calendar_scope.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

std::optional<proto::Calendar> get_calendar(const table_view& view,
                                            const std::string& full_name) {
  auto row = get_definition(view, definition_kind::calendar, full_name);
  return row ? std::optional{row->calendar()} : std::nullopt;
}

/// Returns the products in which a change by the author of *asked* stores the
/// calendar *name*; none if it is global.
std::vector<std::string> products_for_calendar(const table_view& view,
                                               const proto::Request& asked,
                                               const std::string& name) {
  auto caller = get_person(view, owner_named_by(asked.by()));
  auto global = get_definition(view, definition_kind::calendar, name);
  if (!caller.is_member() || name.find('/') != std::string::npos
      || (global && global->owner() == caller.name()))
    return {};
  return {caller.products().begin(), caller.products().end()};
}

/// Checks that a new calendar of a product changes no trigger of a member other
/// than *caller*.
result<> check_not_shadowing(const table_view& view, const std::string& caller,
                             const proto::Calendar& x) {
  result<> out = ok();
  if (x.product().empty() || get_calendar(view, full_name(x))
      || !get_calendar(view, x.name()))
    return out;
  auto check = [&](const proto::DefinitionRow& row) {
    if (!row.has_trigger() && !row.flow().has_trigger())
      return true;
    auto trigger = trigger_in(row);
    if (product_of_flow(trigger.name()) == x.product() && row.owner() != caller
        && std::ranges::count(trigger.schedule().except(), x.name()) > 0
        && get_person(view, row.owner()).is_member())
      out = error{ec::conflict, "the trigger " + trigger.name() + " of "
                                  + row.owner() + " uses the global calendar "
                                  + in_quotes(x.name())
                                  + "; choose another name"};
    return out.has_value();
  };
  for_each_definition_behind(view, "", check);
  return out;
}

/// Replaces the names of calendars to remove with their full names.
void scope_removals(const table_view& view, proto::Request& asked) {
  auto& x = *asked.mutable_change_flows()->mutable_change();
  std::set<std::string> names;
  for (auto& name : x.remove_calendars()) {
    auto is_found = false;
    for (auto& product : products_for_calendar(view, asked, name))
      if (auto own = get_calendar(view, product + '/' + name)) {
        names.insert(full_name(*own));
        is_found = true;
      }
    if (!is_found)
      names.insert(name);
  }
  // Clients take any name with a slash for that of a trigger.
  for (auto& name : std::exchange(*x.mutable_remove_triggers(), {}))
    if (!get_trigger(view, name) && get_calendar(view, name))
      names.insert(name);
    else
      x.add_remove_triggers(name);
  x.mutable_remove_calendars()->Assign(names.begin(), names.end());
}

void scope_origins(const table_view& view, proto::Request& asked) {
  auto& all
    = *asked.mutable_change_flows()->mutable_change()->mutable_origins();
  for (auto i = all.size() - 1; i >= 0; --i)
    if (auto x = all[i]; x.kind() == proto::DefinitionOrigin::CALENDAR)
      for (auto& product : products_for_calendar(view, asked, x.name())) {
        *all.Add() = x;
        all.rbegin()->set_name(product + '/' + x.name());
      }
}

} // namespace

std::optional<proto::Calendar> find_calendar(const table_view& view,
                                             const proto::Trigger& x,
                                             const std::string& name) {
  if (name.find('/') != std::string::npos)
    return std::nullopt;
  auto global = get_calendar(view, name);
  auto own = get_calendar(view, product_of_flow(x.name()) + '/' + name);
  if (!global || !own)
    return global ? global : own;
  auto row = get_trigger(view, x.name());
  return row && get_person(view, row->owner()).is_member() ? own : global;
}

std::optional<proto::Calendar> find_calendar(const table_view& view,
                                             const proto::Request& asked,
                                             const std::string& name) {
  auto products = products_for_calendar(view, asked, name);
  std::vector<proto::Calendar> own;
  for (auto& product : products)
    if (auto x = get_calendar(view, (product + '/').append(name)))
      own.push_back(std::move(*x));
  if (products.empty() || !asked.triggers().is_for_change())
    return own.empty() ? get_calendar(view, name) : own.front();
  auto has_first_dates
    = [&](auto& x) { return std::ranges::equal(x.dates(), own[0].dates()); };
  if (own.size() < products.size()
      || !std::ranges::all_of(own, has_first_dates))
    return std::nullopt;
  own.front().clear_product();
  return own.front();
}

result<> scope_calendars(const table_view& view, proto::Request& asked) {
  scope_removals(view, asked);
  scope_origins(view, asked);
  auto& all
    = *asked.mutable_change_flows()->mutable_change()->mutable_put_calendars();
  for (auto& x : std::exchange(all, {})) {
    auto products = products_for_calendar(view, asked, x.name());
    if (products.empty() || !x.product().empty())
      products = {x.product()};
    for (auto& product : products) {
      x.set_product(product);
      *all.Add() = x;
    }
  }
  for (auto& x : all)
    COPPICE_TRY(check_not_shadowing(view, owner_named_by(asked.by()), x));
  return ok();
}

} // namespace coppice
