// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/stray_watch.hpp"

#include <set>

namespace coppice {

namespace {

constexpr auto stray_warning_delay = std::chrono::seconds{10};

/// A node that has not contacted this manager for this long has found the
/// leader, or has stopped.
constexpr auto stray_visit_expiry = std::chrono::seconds{4};

} // namespace

void stray_watch::note(const visit& x, time_point now) {
  std::lock_guard guard{lock_};
  visits_.try_emplace(x, span{now, now}).first->second.last = now;
}

std::vector<std::string> stray_watch::troubles(time_point now) {
  std::lock_guard guard{lock_};
  std::erase_if(
    visits_, [&](auto& x) { return now - x.second.last > stray_visit_expiry; });
  std::map<std::string, std::set<std::string>> missing;
  for (auto& [x, when] : visits_)
    if (when.last - when.first >= stray_warning_delay)
      missing[x.leader].insert(x.node);
  std::vector<std::string> out;
  for (auto& [leader, nodes] : missing) {
    auto others = nodes.size() > 1
                    ? " and " + std::to_string(nodes.size() - 1) + " more"
                    : "";
    out.push_back("node " + *nodes.begin() + others
                  + " can reach this manager, but not the leading manager "
                  + leader);
  }
  return out;
}

} // namespace coppice
