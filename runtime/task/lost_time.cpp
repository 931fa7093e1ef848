// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/lost_time.hpp"

#include <algorithm>
#include <string>

namespace coppice {

std::string_view cause_of_loss(const proto::Attempt& x) {
  switch (x.reason()) {
    case proto::CANCEL_REQUESTED:
      return "cancelled";
    case proto::NODE_DRAINED:
      return "drained";
    case proto::NODE_GONE:
      return "node_gone";
    case proto::LEASE_EXPIRED:
      return "node_silent";
    case proto::NODE_STOPPED:
      return "node_stopped";
    case proto::OPTIONS_CHANGED:
      return "changed";
    case proto::PREEMPTED:
      return "preempted";
    case proto::TASK_REGENERATED:
      return "regenerated";
    case proto::RANK_STOPPED:
      return "rank_stopped";
    case proto::RESTORED:
      return "restored";
    case proto::STALLED:
      return "stalled";
    case proto::TOTAL_TIMEOUT:
    case proto::ATTEMPT_TIMEOUT:
      return "timed_out";
    default:
      return x.out_of_memory() ? "out_of_memory" : "failed";
  }
}

void add_loss(proto::LostTime& to, std::string_view cause, uint64_t ms) {
  auto& all = *to.mutable_items();
  auto name = &proto::LostTime::Item::cause;
  if (auto i = std::ranges::find(all, cause, name); i != all.end())
    return i->set_ms(i->ms() + ms);
  auto& x = *all.Add();
  x.set_cause(std::string{cause});
  x.set_ms(ms);
  std::ranges::sort(all, {}, name);
}

proto::LostTime lost_time_of(const proto::Task& x) {
  proto::LostTime out;
  for (auto& attempt : x.attempts())
    if (attempt.lost_ms() > 0)
      add_loss(out, cause_of_loss(attempt), attempt.lost_ms());
  return out;
}

} // namespace coppice
