// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/reach_book.hpp"

#include <utility>

namespace coppice {

namespace {

/// A report counts only after this time. A gateway that was itself disconnected
/// withdraws its reports sooner.
constexpr auto unreachable_report_delay = std::chrono::seconds{5};

/// A gateway is forgotten after this time, which is longer than two polls.
constexpr auto gateway_expiry = std::chrono::seconds{25};

} // namespace

void reach_book::heard(const proto::ServicesRequest& x, time_point now) {
  auto& known = gateways_[x.gateway()];
  auto before = std::exchange(known, {now}).unreached;
  for (auto& [node, incarnation] : x.unreached())
    known.unreached.insert(*before.try_emplace({node, incarnation}, now).first);
}

void reach_book::sweep(time_point now) {
  std::erase_if(gateways_,
                [&](auto& x) { return x.second.asked + gateway_expiry < now; });
}

reach_book::verdict reach_book::judge(const worker_key& node,
                                      time_point now) const {
  verdict out;
  size_t complaints = 0;
  for (auto& [name, x] : gateways_) {
    auto i = x.unreached.find(node);
    if (i == x.unreached.end() || now < i->second + unreachable_report_delay)
      continue;
    out.gateway = name;
    out.is_unanimous = ++complaints == gateways_.size();
    out.should_evacuate
      = complaints + gateways_.count(node.node) >= gateways_.size();
  }
  return out;
}

} // namespace coppice
