// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/status/survey.hpp"

#include "runtime/access/trust_concerns.hpp"
#include "runtime/request/request_rules.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of firings in the status.
constexpr size_t most_next = 5;

/// Maximum number of tasks to ask for why they wait.
constexpr size_t most_reasons = 100;

/// Number of events in which to look for starts of nodes.
constexpr uint32_t most_events = 300;

/// As long as ended tasks are counted.
constexpr int64_t failure_life_ms = 24 * int64_t{3'600'000};

bool has_all_leaders(const proto::ShardsReply& x) {
  return !x.shards().empty() && std::ranges::none_of(x.shards(), [](auto& y) {
    return y.leader().empty();
  });
}

} // namespace

survey::survey(int64_t now_ms, bool with_triggers)
  : with_triggers_(with_triggers) {
  look_.now_ms = now_ms;
  open_.emplace_back().mutable_shards();
}

std::vector<proto::Request> survey::questions() {
  return std::exchange(open_, {});
}

void survey::take(const proto::Request& asked, const proto::Reply& said) {
  if (said.has_error()) {
    // The task may be gone already, or be another member's.
    if ((!asked.has_explain() || passing_refusal(said, asked))
        && std::ranges::find(refusals_, said.error().message())
             == refusals_.end())
      refusals_.push_back(said.error().message());
    return;
  }
  switch (said.kind_case()) {
    case proto::Reply::kShards:
      look_.shards = said.shards();
      return ask_about_cluster();
    case proto::Reply::kNodes:
      look_.nodes = said.nodes();
      if (uses_tls(look_.nodes) && has_all_leaders(look_.shards))
        open_.emplace_back().mutable_credentials()->set_only_concerns(true);
      return;
    case proto::Reply::kCredentials:
      look_.has_fleets = !said.credentials().fleets().empty();
      look_.credentials.assign(said.credentials().concerns().begin(),
                               said.credentials().concerns().end());
      return;
    case proto::Reply::kManagers:
      return take_managers(asked.managers().of_group(), said.managers());
    case proto::Reply::kServices:
      look_.services = {said.services().services().begin(),
                        said.services().services().end()};
      return;
    case proto::Reply::kRegenerations:
      look_.regenerations = said.regenerations();
      return;
    case proto::Reply::kEvents:
      look_.events = said.events();
      return;
    case proto::Reply::kCounts:
      look_.counts = said.counts();
      return ask_for_reasons();
    case proto::Reply::kTriggers:
      return take_triggers(said.triggers());
    case proto::Reply::kList:
      has_failures_ = !said.list().tasks().empty();
      return;
    case proto::Reply::kExplain:
      for (auto& x : said.explain().concerns())
        if (std::ranges::count(look_.counts.concerns(), x.text(),
                               &proto::Concern::text)
            == 0)
          *look_.counts.add_concerns() = x;
      if (said.explain().stuck() && said.explain().lines_size() > 0)
        look_.reasons[asked.explain().id()] = said.explain().lines(0);
      return;
    default:
      return;
  }
}

void survey::ask_about_cluster() {
  open_.emplace_back().mutable_nodes();
  // Without all leaders the rest would only time out.
  if (!has_all_leaders(look_.shards))
    return;
  open_.emplace_back().mutable_managers();
  open_.emplace_back().mutable_services();
  open_.emplace_back().mutable_regenerations();
  // All kinds, because to choose some the leader reads every event it has.
  auto& events = *open_.emplace_back().mutable_events();
  events.set_limit(most_events);
  events.set_is_survey(true);
  open_.emplace_back().mutable_counts();
  auto& failed = *open_.emplace_back().mutable_list();
  static_cast<void>(select_failed(failed));
  failed.set_max_age_ms(failure_life_ms);
  failed.set_limit(1);
  // The first page has the concerns of all.
  open_.emplace_back().mutable_triggers()->set_limit(with_triggers_ ? 0 : 1);
}

void survey::take_managers(const std::string& group,
                           const proto::ManagersReply& x) {
  (group.empty() ? look_.managers : look_.group_managers[group]) = x;
  if (group.empty())
    for (auto& other : x.groups())
      open_.emplace_back().mutable_managers()->set_of_group(other);
}

void survey::ask_for_reasons() {
  size_t n = 0;
  for (auto are_stuck : {true, false})
    for (auto& item : look_.counts.items())
      for (uint32_t i = 0; auto& id : item.first())
        if ((i++ < item.stuck()) == are_stuck && ++n <= most_reasons)
          open_.emplace_back().mutable_explain()->set_id(id);
}

void survey::take_triggers(const proto::TriggersReply& x) {
  look_.triggers.insert(look_.triggers.end(), x.concerns().begin(),
                        x.concerns().end());
  if (!with_triggers_)
    return;
  for (auto& trigger : x.triggers())
    if (trigger.next_ms() > 0) {
      auto& row = trigger.definition();
      auto& y = next_.emplace_back();
      y.set_trigger(row.has_trigger() ? row.trigger().name()
                                      : row.flow().name());
      y.set_due_ms(trigger.next_ms());
    }
  std::ranges::stable_sort(next_, {}, &proto::Status::Firing::due_ms);
  next_.resize(std::min(next_.size(), most_next));
  if (!x.next().empty())
    open_.emplace_back().mutable_triggers()->set_after(x.next());
}

proto::Status survey::status() const {
  proto::Status out;
  for (auto& x : attention(look_))
    *out.add_concerns() = x;
  for (auto& x : refusals_)
    *out.add_concerns() = unknown_concern(x);
  if (auto i
      = std::ranges::find_if(out.concerns(), &proto::Concern::is_unknown);
      i != out.concerns().end())
    out.set_incomplete(i->text());
  else if (!has_all_leaders(look_.shards))
    out.set_incomplete("a group has no leader, so most checks were not made");
  *out.mutable_work() = look_.counts.items();
  *out.mutable_needs() = look_.counts.needs();
  *out.mutable_fleets() = look_.nodes.fleets();
  out.set_has_failures(has_failures_);
  out.set_sleeping(look_.counts.sleeping());
  for (auto& x : next_)
    *out.add_next() = x;
  return out;
}

} // namespace coppice
