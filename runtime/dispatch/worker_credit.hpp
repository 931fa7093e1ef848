// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/slot_offer.hpp"
#include "runtime/share/holdings.hpp"

#include <cstdint>
#include <deque>
#include <utility>

namespace coppice {

/// What a worker may still be given: the offer of its last pull, less the
/// assignments that this pull had not seen.
///
/// Pulls carry absolute numbers, so a lost, late or repeated one does harm only
/// until the next one.
class worker_credit {
public:
  // -- modifiers --------------------------------------------------------------

  /// Records a pull: *slots* are left and *held* is taken after the assignments
  /// up to *seen*.
  void pulled(const slot_offer& slots, uint64_t seen, holdings held = {});

  /// Records that tasks which take *sizes* are sent to the worker.
  /// @returns The number of the assignment, from 1.
  uint64_t send(holdings sizes);

  // -- properties -------------------------------------------------------------

  /// Returns the slots that are free, as far as is known.
  slot_offer available() const;

  /// Returns what products hold on the worker, as far as is known.
  holdings held() const;

  /// Returns the number of the last assignment.
  uint64_t sent() const {
    return last_number_;
  }

private:
  slot_offer pulled_;

  holdings held_;
  resources unseen_;
  uint64_t last_number_ = 0;

  /// Number and size of each assignment that no pull has seen yet.
  std::deque<std::pair<uint64_t, holdings>> sent_;
};

} // namespace coppice
