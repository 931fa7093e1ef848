// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/tracking/cluster_info.hpp"
#include "proto/cluster.pb.h"
#include "runtime/lease/lease_book.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <set>
#include <vector>

namespace coppice {

/// Decides what a worker's hello means for its attempts and offers. A leader
/// calls the functions in their order here, and commits the `command` between
/// `adopt` and `must_repeat`.
class registration {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A lease that was granted for an offer.
  struct accepted_offer {
    attempt_key key;
    clocks limits;
    int64_t first_leased_ms = 0;
  };

  explicit registration(proto::Hello hello);

  /// Takes the ends that earlier incarnations have left to be reported.
  proto::FinishCommand take_saved_ends(lease_book& book);

  /// Moves the commands that a new incarnation has adopted to it in *book*.
  void adopt(const table_view& view, lease_book& book, time_point now);

  /// Chooses the offers that get a lease.
  /// @returns The ends of undelivered leases that would block them, which must
  ///          be proposed first.
  proto::FinishCommand choose_offers(const table_view& view,
                                     const lease_book& book,
                                     const cluster_info& cluster);

  const proto::RegisterCommand& command() const {
    return command_;
  }

  /// Returns true, at most once, if a refused offer might be granted now. Its
  /// lease may have just expired, its task may have another class, or the
  /// scheduler may have leased it to the worker's previous connection. The
  /// leader then continues with `choose_offers`.
  bool must_repeat(const table_view& view, const proto::LeaseOutcome& outcome);

  std::vector<accepted_offer> accept_offers(const table_view& view,
                                            const proto::LeaseOutcome& outcome,
                                            proto::Welcome& out);

  /// Compares what the worker holds with what is leased to it.
  /// @returns The ends of the attempts on which the two differ.
  proto::FinishCommand reconcile(const table_view& view, const lease_book& book,
                                 proto::Welcome& out) const;

  const proto::Hello& hello() const {
    return hello_;
  }

  worker_key worker() const {
    return {hello_.node(), hello_.incarnation()};
  }

  /// Returns what the worker holds, with the new numbers of accepted offers.
  const std::set<attempt_key>& held() const {
    return held_;
  }

private:
  proto::Hello hello_;
  std::set<attempt_key> held_;
  proto::RegisterCommand command_;
  bool is_repeated_ = false;
};

} // namespace coppice
