// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/lease_book.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "tests/planning/change_fixture.hpp"

namespace coppice::test {

/// The tables and the lease book of a leader. A lease lasts 1 s, and at most 20
/// s for a silent node.
struct tracking_fixture : change_fixture {
  using ms = std::chrono::milliseconds;

  tracking_fixture() {
    book.tick(now);
  }

  /// Submits a command, and leases it to n1.
  attempt_key lease_command() {
    auto id = submit(command());
    demand(lease(id), "a new task can be leased");
    const attempt_key key{machine::key(id), 1};
    book.grant(key, n1, {.is_patient = true}, {}, now);
    return key;
  }

  /// @param is_heard Whether n1 keeps reporting.
  void elapse(ms time, bool is_heard) {
    for (auto end = now + time; now < end; aut.now_ms += 100) {
      book.tick(now += ms{100});
      if (is_heard)
        book.heard(n1, now);
    }
  }

  const worker_key n1{"n1", 1};
  lease_book::time_point now{std::chrono::hours{1}};
  lease_book book{{.lease = ms{1'000}, .patience = ms{20'000}}};
};

} // namespace coppice::test
