// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/node_overview.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace coppice {

namespace {

void add_work(proto::Node& out, proto::Node& work) {
  out.set_fenced(work.fenced());
  *out.mutable_kinds() = std::move(*work.mutable_kinds());
  out.set_quarantined(work.quarantined());
  out.mutable_notes()->MergeFrom(work.notes());
  if (out.incarnation() != work.incarnation())
    return; // The leases are those of another start.
  out.set_connected(work.connected());
  out.set_leased(work.leased());
  out.set_unsent_logs(work.unsent_logs());
  out.set_heard_ms(std::max(out.heard_ms(), work.heard_ms()));
}

void add_to_fleet(proto::Fleet& out, const proto::Node& x) {
  out.set_name(x.fleet());
  if (x.state() != "healthy")
    return out.set_gone(out.gone() + 1);
  out.set_healthy(out.healthy() + 1);
  out.set_slots(out.slots() + x.slots());
  out.set_leased(out.leased() + x.leased());
  out.set_used_slots(out.used_slots() + x.used_slots());
  auto& sum = *out.mutable_resources();
  auto& own = x.resources();
  sum.set_ram_bytes(sum.ram_bytes() + own.ram_bytes());
  sum.set_promised_ram_bytes(sum.promised_ram_bytes()
                             + own.promised_ram_bytes());
  sum.set_used_ram_bytes(sum.used_ram_bytes() + own.used_ram_bytes());
  sum.set_gpus(sum.gpus() + own.gpus());
  sum.set_promised_gpus(sum.promised_gpus() + own.promised_gpus());
  sum.set_promised_milli_gpus(sum.promised_milli_gpus()
                              + own.promised_milli_gpus());
  sum.set_promised_slots(sum.promised_slots() + own.promised_slots());
}

} // namespace

uint32_t slots_in_use(const proto::Node& x) {
  // The node's own count lags behind, and leases include prefetched tasks.
  return std::min(std::max(x.resources().promised_slots(), x.leased()),
                  x.slots());
}

proto::Reply node_overview(proto::Reply list, proto::Reply work) {
  if (list.has_error())
    return list;
  std::map<std::string, proto::Node> nodes;
  auto& out = *list.mutable_nodes();
  for (auto& x : *out.mutable_nodes())
    nodes[x.name()] = std::move(x);
  for (auto& x : *work.mutable_nodes()->mutable_nodes()) {
    auto [known, fresh] = nodes.try_emplace(x.name());
    if (fresh)
      known->second = std::move(x);
    else
      add_work(known->second, x);
  }
  out.clear_nodes();
  std::map<std::string, proto::Fleet> fleets;
  for (auto& [name, x] : nodes) {
    x.set_used_slots(slots_in_use(x));
    if (!x.fleet().empty())
      add_to_fleet(fleets[x.fleet()], x);
    *out.add_nodes() = std::move(x);
  }
  for (auto& [name, x] : fleets)
    *out.add_fleets() = std::move(x);
  if (work.has_error())
    out.add_notes("Cannot tell what the nodes run: " + work.error().message());
  if (work.has_error() && list.incomplete().empty())
    list.set_incomplete(*out.notes().rbegin());
  return list;
}

} // namespace coppice
