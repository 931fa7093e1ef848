// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/capacity.hpp"

#include "apps/commands/bench/figure.hpp"

#include <algorithm>
#include <set>

namespace coppice {

namespace {

constexpr size_t max_unfinished_bench_tasks = 4'000;

/// With this many slots, enough empty tasks share a commit that more slots gain
/// little.
constexpr size_t ample_slots = 500;

bool accepts_kind(const proto::Node& x, const std::string& kind) {
  return x.connected() && x.drained_ms() == 0 && !x.quarantined()
         && std::ranges::count(x.kinds(), kind) > 0;
}

/// Describes why tasks spent most of their time in the queue.
std::string slot_limit(const bench_capacity& x) {
  if (x.usable_slots() < x.slots - x.busy_slots)
    return "the product's cap of " + quantity_text(x.usable_slots(), "slot")
           + " (--max-slots)";
  if (auto others = contention_limit(x); !others.empty())
    return others;
  auto slots = quantity_text(x.usable_slots(), "free slot") + " (worker.slots)";
  if (x.kind != "exec")
    return x.usable_slots() < ample_slots
             ? slots + "; empty tasks need hundreds"
             : "";
  return x.usable_slots() <= x.processors ? slots : "";
}

} // namespace

size_t bench_capacity::usable_slots() const {
  auto free = slots - busy_slots;
  return caps.has_max_slots() ? std::min<size_t>(free, caps.max_slots()) : free;
}

size_t bench_capacity::max_unfinished() const {
  return caps.has_max_waiting() ? std::clamp<size_t>(caps.max_waiting() / 2, 1,
                                                     max_unfinished_bench_tasks)
                                : max_unfinished_bench_tasks;
}

bool are_workers_connecting(const proto::NodesReply& nodes) {
  auto has_healthy_worker = false;
  for (auto& x : nodes.nodes()) {
    if (x.connected() && x.slots() > 0 && !x.kinds().empty())
      return false;
    has_healthy_worker |= x.worker() && x.state() == "healthy";
  }
  return has_healthy_worker;
}

result<bench_capacity> find_capacity(const proto::NodesReply& nodes,
                                     const proto::ProductLimits& caps,
                                     const std::string& kind) {
  bench_capacity out{.kind = kind, .caps = caps};
  std::set<std::string> hosts;
  for (auto& x : nodes.nodes()) {
    if (!accepts_kind(x, kind))
      continue;
    out.slots += x.slots();
    // A task may hold several slots. The node reports those with a delay, so
    // its number may still include tasks that have ended.
    if (x.leased() > 0)
      out.busy_slots += std::min(
        x.slots(), std::max(x.leased(), x.resources().promised_slots()));
    if (hosts.insert(x.host()).second)
      out.processors += x.resources().processors();
  }
  if (out.slots == 0)
    return error{ec::not_found,
                 "no worker accepts " + kind + " tasks; see 'coppice nodes'"};
  if (caps.has_max_slots() && caps.max_slots() == 0)
    return error{ec::not_found,
                 "the product has a cap of 0 slots; see 'coppice products'"};
  return out;
}

std::string contention_limit(const bench_capacity& x) {
  if (2 * x.busy_slots < x.slots)
    return {};
  return "other tasks, which held " + std::to_string(x.busy_slots) + " of "
         + quantity_text(x.slots, "slot");
}

std::string throughput_limit(const bench_capacity& x,
                             const load_timing& times) {
  if (x.max_unfinished() < std::min(x.usable_slots() + 1, ample_slots))
    return "the product's cap of "
           + quantity_text(x.caps.max_waiting(), "unfinished task")
           + " (--max-waiting)";
  if (times.queued_ms > times.leased_ms)
    if (auto why = slot_limit(x); !why.empty())
      return why;
  if (2 * times.in_round_trips > times.elapsed)
    return "round trips between this client and the managers";
  if (x.kind == "exec" && x.processors > 0 && x.usable_slots() > x.processors)
    return "probably starting processes on the workers' "
           + quantity_text(x.processors, "processor");
  return {};
}

} // namespace coppice
