// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Triggers by the names of the events that they wait for.
class event_waiters {
public:
  /// Triggers, each with the number of the last event that it ignores.
  using trigger_map = std::map<std::string, uint64_t>;

  void set(const std::string& trigger, std::vector<std::string> events,
           uint64_t since) {
    erase(trigger);
    for (auto& event : events)
      triggers_[event][trigger] = since;
    if (!events.empty())
      events_.emplace(trigger, std::move(events));
  }

  void erase(const std::string& trigger) {
    auto known = events_.extract(trigger);
    if (known.empty())
      return;
    for (auto& event : known.mapped()) {
      auto& others = triggers_[event];
      others.erase(trigger);
      if (others.empty())
        triggers_.erase(event);
    }
  }

  void clear() {
    triggers_.clear();
    events_.clear();
  }

  /// Returns null if no trigger waits for the event.
  const trigger_map* find(const std::string& event) const {
    auto found = triggers_.find(event);
    return found == triggers_.end() ? nullptr : &found->second;
  }

private:
  /// Triggers by event.
  std::map<std::string, trigger_map> triggers_;

  /// Events by trigger.
  std::map<std::string, std::vector<std::string>> events_;
};

} // namespace coppice
