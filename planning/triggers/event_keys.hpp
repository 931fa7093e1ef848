// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Keys of the last events, so that an event that is sent twice counts once.
class event_keys {
public:
  /// As many keys as events are kept.
  static constexpr size_t most = 10'000;

  void add(const std::string& key, uint64_t number) {
    if (key.empty())
      return;
    numbers_[key] = number;
    keys_[number] = key;
    if (keys_.size() <= most)
      return;
    numbers_.erase(keys_.begin()->second);
    keys_.erase(keys_.begin());
  }

  /// Returns the number of the event with this key.
  std::optional<uint64_t> find(const std::string& key) const {
    auto found = numbers_.find(key);
    return found == numbers_.end() ? std::nullopt
                                   : std::optional{found->second};
  }

private:
  std::map<std::string, uint64_t> numbers_;

  std::map<uint64_t, std::string> keys_;
};

} // namespace coppice
