// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/flow/job_maker.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <map>
#include <memory>

namespace coppice {

/// A size-limited cache of the `job_maker` of each run, which holds the run's
/// decoded spec.
class job_makers {
public:
  explicit job_makers(size_t max_payload) : max_payload_(max_payload) {
    // nop
  }

  /// Returns the maker of a run. It has no jobs if the spec is missing or
  /// damaged.
  /// @param work Grows by the number of bytes decoded.
  std::shared_ptr<const job_maker> get(const table_view& view,
                                       const task_id& run, size_t& work);

  void erase(const task_id& run);

private:
  struct entry {
    std::shared_ptr<const job_maker> maker;
    size_t bytes = 0;
  };

  size_t max_payload_;

  std::map<task_id, entry> entries_;

  size_t bytes_ = 0;
};

} // namespace coppice
