// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_state.hpp"
#include "storage/rows/task_tables.hpp"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

/// The clients that wait until tasks have ended.
template <class Client>
class end_waits {
public:
  /// Removes ended tasks from the back of *ids*, up to the first task that has
  /// not ended. So a check usually reads one row, however many tasks a client
  /// waits for.
  static void drop_ended(const table_view& view, std::vector<task_id>& ids) {
    for (; !ids.empty(); ids.pop_back())
      if (auto row = get_task(view, ids.back());
          !row || !has_ended(row->state()))
        return;
  }

  /// @returns The number of the wait.
  uint64_t add(std::vector<task_id> ids, Client x) {
    waits_.emplace(++last_number_, wait{std::move(ids), std::move(x)});
    return last_number_;
  }

  /// Returns whether the caller must schedule a call of `begin_review`. Any
  /// number of ends before that call need only one review.
  bool request_review() {
    return !waits_.empty() && !std::exchange(is_review_scheduled_, true);
  }

  /// @returns Whether anybody waits.
  bool begin_review() {
    is_review_scheduled_ = false;
    return !waits_.empty();
  }

  /// Returns the numbers of the waits whose tasks have all ended.
  std::vector<uint64_t> find_complete(const table_view& view) {
    std::vector<uint64_t> out;
    for (auto& [number, x] : waits_)
      if (drop_ended(view, x.open); x.open.empty())
        out.push_back(number);
    return out;
  }

  /// Ends a wait, unless it has ended before.
  std::optional<Client> take(uint64_t number) {
    auto x = waits_.extract(number);
    return x ? std::optional{std::move(x.mapped().client)} : std::nullopt;
  }

  std::vector<Client> take_all() {
    std::vector<Client> out;
    for (auto& [number, x] : std::exchange(waits_, {}))
      out.push_back(std::move(x.client));
    return out;
  }

  size_t size() const {
    return waits_.size();
  }

private:
  struct wait {
    /// The tasks that may not have ended.
    std::vector<task_id> open;
    Client client;
  };

  std::map<uint64_t, wait> waits_;
  uint64_t last_number_ = 0;
  bool is_review_scheduled_ = false;
};

} // namespace coppice
