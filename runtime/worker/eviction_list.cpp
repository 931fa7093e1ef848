// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/eviction_list.hpp"

#include "runtime/invariant.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace coppice {

namespace {

constexpr std::array eviction_reasons{proto::NODE_STOPPED, proto::NODE_DRAINED,
                                      proto::PREEMPTED, proto::TASK_REGENERATED,
                                      proto::RANK_STOPPED};

size_t eviction_index(proto::Reason why) {
  auto found = std::ranges::find(eviction_reasons, why);
  COPPICE_ASSERT(found != eviction_reasons.end());
  return static_cast<size_t>(found - eviction_reasons.begin());
}

} // namespace

void eviction_list::add(proto::Reason why, time_point deadline) {
  deadlines_[eviction_index(why)] = deadline;
}

void eviction_list::reschedule(proto::Reason why, time_point deadline) {
  if (contains(why))
    add(why, deadline);
}

bool eviction_list::withdraw(proto::Reason why) {
  return std::exchange(deadlines_[eviction_index(why)], std::nullopt)
    .has_value();
}

std::optional<proto::Reason> eviction_list::take_overdue(time_point now) {
  for (size_t i = 0; i < deadlines_.size(); ++i) {
    auto& deadline = deadlines_[i];
    if (!deadline)
      continue;
    if (*deadline <= now) {
      deadline = no_deadline;
      return eviction_reasons[i];
    }
    // While the node is drained, ignore the deadlines of the remaining reasons:
    // no other task could use the freed capacity.
    if (eviction_reasons[i] == proto::NODE_DRAINED)
      break;
  }
  return std::nullopt;
}

std::optional<proto::Reason> eviction_list::due_when_named() const {
  if (contains(proto::NODE_STOPPED))
    return proto::NODE_STOPPED;
  return std::nullopt;
}

std::optional<proto::Reason> eviction_list::due_when_durable() const {
  for (auto why : eviction_reasons)
    if (why != proto::NODE_STOPPED && contains(why))
      return why;
  return std::nullopt;
}

bool eviction_list::contains(proto::Reason why) const {
  return deadlines_[eviction_index(why)].has_value();
}

bool eviction_list::empty() const {
  return std::ranges::none_of(deadlines_,
                              [](auto& x) { return x.has_value(); });
}

} // namespace coppice
