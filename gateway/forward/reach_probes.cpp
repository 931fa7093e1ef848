// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/reach_probes.hpp"

#include <algorithm>

namespace coppice::forward {

namespace {

constexpr uint32_t unreachable_after_failures = 2;

constexpr size_t max_open_probes = 16;

/// Interval between probes of a reachable node.
constexpr auto reach_probe_interval = std::chrono::seconds{5};

} // namespace

void reach_probes::update(const proto::ServicesReply& x) {
  auto before = std::exchange(targets_, {});
  for (auto& row : x.services())
    for (auto& place : row.places())
      if (worker_key key{place.node(), place.incarnation()};
          !place.address().empty()) {
        targets_.insert(before.extract(key));
        targets_[key].address = place.address();
      }
  std::erase_if(before, [](auto& y) {
    return y.second.failures < unreachable_after_failures;
  });
  targets_.merge(before);
}

void reach_probes::forget(const std::string& node, uint64_t incarnation) {
  targets_.erase(targets_.lower_bound({node, 0}),
                 targets_.lower_bound({node, incarnation}));
}

std::vector<std::pair<worker_key, std::string>>
reach_probes::due(time_point now) {
  std::vector<std::pair<worker_key, std::string>> out;
  for (; open_ < max_open_probes; ++open_) {
    auto next = std::ranges::min_element(targets_, {},
                                         [](auto& x) { return x.second.due; });
    if (next == targets_.end() || next->second.due > now)
      break;
    next->second.due = time_point::max();
    out.emplace_back(next->first, next->second.address);
  }
  return out;
}

bool reach_probes::settle(const worker_key& node, bool is_reached,
                          time_point now) {
  --open_;
  auto i = targets_.find(node);
  if (i == targets_.end())
    return false;
  auto& x = i->second;
  x.due = is_reached ? now + reach_probe_interval : now;
  return is_reached ? std::exchange(x.failures, 0) >= unreachable_after_failures
                    : ++x.failures == unreachable_after_failures;
}

void reach_probes::report(proto::ServicesRequest& out) const {
  for (auto& [key, x] : targets_)
    if (x.failures >= unreachable_after_failures)
      (*out.mutable_unreached())[key.node] = key.incarnation;
}

} // namespace coppice::forward
