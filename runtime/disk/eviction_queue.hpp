// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

namespace coppice {

/// Returns the name under which the files of a task count on a worker: its
/// owner, or its product if the owner is not known.
inline std::string disk_user_of(const std::string& owner, const task_id& task) {
  return owner.empty() ? "product " + std::to_string(task.product) : owner;
}

/// Bytes on a worker's disk, by `disk_user_of`.
using bytes_by_user = std::map<std::string, uint64_t>;

/// Makes room at the cost of the largest user: yields the items of whoever has
/// the most at that moment.
template <class T>
class eviction_queue {
public:
  /// The items of one user are yielded in the order in which they were added.
  void add(const std::string& user, T& item, uint64_t size) {
    charge(user, size);
    users_[user].items.emplace_back(&item, size);
  }

  /// Counts something that cannot be removed.
  void charge(const std::string& user, uint64_t size) {
    users_[user].total += size;
  }

  /// Takes the next item of the largest user; null if that user has none.
  T* pop() {
    auto largest = std::ranges::max_element(users_, {}, [](auto& x) {
      return std::pair{x.second.total, x.second.items.size()};
    });
    if (largest == users_.end() || largest->second.items.empty())
      return nullptr;
    auto [item, size] = largest->second.items.front();
    largest->second.items.pop_front();
    largest->second.total -= size;
    return item;
  }

private:
  struct usage {
    uint64_t total = 0;
    std::deque<std::pair<T*, uint64_t>> items;
  };

  std::map<std::string, usage> users_;
};

} // namespace coppice
