// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/node_list.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/text/duration.hpp"

#include <array>
#include <cstdio>
#include <utility>

namespace coppice {

namespace {

std::string format(std::chrono::nanoseconds x) {
  return format_duration(
    std::chrono::duration_cast<std::chrono::milliseconds>(x));
}

std::string describe_silence(const keep_alive_book::silence& x) {
  std::array<char, 32> level{};
  std::snprintf(level.data(), level.size(), "%.1f", x.level);
  return "its last keep-alive came " + format(x.length)
         + " ago; its suspicion level is " + level.data() + " ("
         + describe_suspicion(x.level) + ")";
}

} // namespace

node_list::section::section(std::string name, node_table rows,
                            const health_limits& limits,
                            const brake_limits& brake, time_point now)
  : fleet(std::move(name)),
    table(std::move(rows)),
    book(limits, brake, now),
    told(table.version()) {
  // nop
}

node_list::node_list(node_table table, const health_limits& limits,
                     const brake_limits& brake, time_point now)
  : limits_(limits),
    brake_(brake),
    whole_(&sections_.try_emplace("", "", std::move(table), limits, brake, now)
              .first->second) {
  for (auto& row : whole_->table.rows())
    enter(row, decode_card(row.card), now);
  for (auto& [fleet, x] : sections_)
    if (auto* own = &x; own != whole_)
      x.table = whole_->table.only([&](auto& row) {
        return &section_of(row.start.node) == own
               || managers_.contains(row.start.node);
      });
  // Only the nodes of a former leader need time to find this one.
  limits_.settling = {};
}

node_list::section& node_list::open(const std::string& fleet, time_point now) {
  if (auto known = sections_.find(fleet); known != sections_.end())
    return known->second;
  auto managers = whole_->table.only(
    [this](auto& x) { return managers_.contains(x.start.node); });
  return sections_
    .try_emplace(fleet, fleet, std::move(managers), limits_, brake_, now)
    .first->second;
}

node_list::section& node_list::section_of(const std::string& node) const {
  auto i = members_.find(node);
  return i == members_.end() ? *whole_ : *i->second;
}

void node_list::enter(const node_entry& row, const proto::NodeCard& card,
                      time_point now) {
  auto& node = row.start.node;
  section_of(node).book.forget(node);
  if (auto former = members_.extract(node))
    --former.mapped()->members;
  gone_.erase(node);
  managers_.erase(node);
  auto& own = open(card.fleet(), now);
  if (card.manager())
    managers_.insert(node);
  if (row.state == node_state::healthy)
    own.book.watch(row.start, now);
  if (&own == whole_)
    return;
  members_[node] = &own;
  ++own.members;
  if (row.state != node_state::healthy && !row.regeneration)
    gone_[node] = now;
}

// -- modifiers ----------------------------------------------------------------

bool node_list::put(const node_entry& row, time_point now) {
  if (row.changed <= whole_->table.version())
    return false;
  auto card = decode_card(row.card);
  enter(row, card, now);
  for (auto& [fleet, x] : sections_)
    if (fleet.empty() || fleet == card.fleet() || card.manager())
      x.table.put(row);
    else if (x.table.find(row.start.node))
      x.table.put({row.start,
                   node_state::forgotten,
                   down_cause::none,
                   {},
                   row.changed,
                   row.changed_ms});
  std::erase_if(sections_, [](auto& x) {
    return !x.first.empty() && x.second.members == 0;
  });
  return true;
}

admission node_list::heard(const worker_key& start, time_point now) {
  auto result = admit(table().find(start.node), start);
  if (result == admission::known)
    section_of(start.node).book.heard(start, now);
  return result;
}

bool node_list::link_lost(const worker_key& start) {
  return section_of(start.node).book.link_lost(start);
}

bool node_list::refused(const worker_key& start, time_point now) const {
  auto* row = table().find(start.node);
  if (!row || row->start != start)
    return false;
  // Had it been heard since, it would have registered again.
  if (row->state == node_state::down)
    return row->cause == down_cause::silent;
  auto known = book(start.node).find(start.node, now);
  return known && known->cut;
}

std::vector<worker_key> node_list::tick(time_point now) {
  std::vector<worker_key> out;
  for (auto& [fleet, x] : sections_)
    for (auto& silent : x.book.tick(now))
      out.push_back(std::move(silent));
  return out;
}

std::map<std::string, node_changes> node_list::take_news() {
  std::map<std::string, node_changes> out;
  for (auto& [fleet, x] : sections_)
    if (x.told != x.table.version())
      out[fleet] = x.table.since(std::exchange(x.told, x.table.version()));
  return out;
}

// -- properties ---------------------------------------------------------------

std::vector<std::string> node_list::explain(const std::string& node,
                                            time_point now) const {
  std::vector<std::string> result;
  auto known = book(node).find(node, now);
  if (!known)
    return result;
  if (known->suspected)
    result.push_back("It is suspected: " + describe_silence(*known) + ".");
  if (known->cut)
    result.push_back("Its connection is lost; a new one is being opened.");
  if (known->held)
    result.push_back(book(node).brake().explain() + ".");
  return result;
}

std::vector<std::string> node_list::gone_since(time_point time) const {
  std::vector<std::string> out;
  for (auto& [node, since] : gone_)
    if (since <= time)
      out.push_back(node);
  return out;
}

} // namespace coppice
