// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/dispatcher.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// A queue in memory that counts its reads.
class memory_queue : public queue_reader {
public:
  using pair = std::pair<uint32_t, uint32_t>;

  std::optional<queue_position>
  first_after(uint32_t product, uint32_t task_class,
              const std::optional<queue_position>& after) override {
    ++reads;
    auto i = waiting.find({product, task_class});
    if (i == waiting.end())
      return std::nullopt;
    auto j = after ? i->second.upper_bound(*after) : i->second.begin();
    return j == i->second.end() ? std::nullopt : std::optional{*j};
  }

  uint32_t leased_in(uint32_t product, const std::string& pool) override {
    return leased[{product, pool}];
  }

  resources leased_by(uint32_t product) override {
    return leases[product];
  }

  std::vector<leased_task> leases_of(uint32_t product) override {
    std::vector<leased_task> out;
    for (auto& [id, x] : granted)
      if (id.product == product)
        out.push_back({id, x.first, now - x.second, traits_of(id),
                       later_ranks.contains(id.sequence)});
    return out;
  }

  task_traits traits_of(const task_id& id) override {
    auto i = traits.find(id.sequence);
    return i == traits.end() ? task_traits{} : i->second;
  }

  bool is_leased(const task_id& id) override {
    return leased_tasks.contains(id.sequence);
  }

  std::vector<std::string> failed_on(const task_id& id) override {
    return failures[id.sequence];
  }

  std::vector<std::string> nodes_with_work(const task_id& id) override {
    return work[id.sequence];
  }

  std::vector<uint64_t> files_of(const task_id& id) override {
    return files[id.sequence];
  }

  bool has_outputs(const task_id& id) override {
    return files.contains(id.sequence);
  }

  /// By sequence number. These tasks also have outputs.
  std::map<uint64_t, std::vector<uint64_t>> files;

  /// Nodes on which tasks have failed, by sequence number.
  std::map<uint64_t, std::vector<std::string>> failures;

  /// Nodes that have the unsaved work of gangs, by sequence number.
  std::map<uint64_t, std::vector<std::string>> work;

  /// Number of leased tasks by product and pool.
  std::map<std::pair<uint32_t, std::string>, uint32_t> leased;

  holdings leases;

  /// By sequence number.
  std::map<uint64_t, task_traits> traits;

  /// The class of each leased task, and when its lease was granted.
  std::map<task_id, std::pair<uint32_t, std::chrono::milliseconds>> granted;

  std::chrono::milliseconds now{0};

  /// Sequence numbers of the leased tasks.
  std::set<uint64_t> leased_tasks;

  /// Those that are ranks of gangs, other than rank 0.
  std::set<uint64_t> later_ranks;

  /// Waiting tasks by product and class.
  std::map<pair, std::set<queue_position>> waiting;

  size_t reads = 0;
};

} // namespace coppice::test
