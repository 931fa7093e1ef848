// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/transfer_retries.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Returns whether *x* retries after the error *why* at the time *at*.
bool retries_after(transfer_retries& x, ec why, std::chrono::seconds at) {
  return x.failed({why, ""}, transfer_retries::time_point{at}).has_value();
}

} // namespace

CAF_TEST(a fetch is given up when it has got no further for a while) {
  transfer_retries x{transfer_kind::inputs};
  x.progress(10);
  CAF_CHECK(retries_after(x, ec::unreachable, 100s));
  x.progress(20);
  CAF_CHECK(retries_after(x, ec::unreachable, 200s));
  x.progress(20);
  CAF_CHECK(retries_after(x, ec::not_leader, 219s));
  CAF_CHECK(!retries_after(x, ec::not_leader, 220s));
  for (auto why : {ec::storage_failure, ec::not_found, ec::corrupt_store}) {
    transfer_retries fresh{transfer_kind::inputs};
    CAF_CHECK(!retries_after(fresh, why, 0s));
  }
}

CAF_TEST(the last checkpoint waits ten minutes even for a full store) {
  transfer_retries x{transfer_kind::checkpoint, true};
  CAF_CHECK(retries_after(x, ec::storage_failure, 0s));
  CAF_CHECK(retries_after(x, ec::unreachable, 599s));
  CAF_CHECK(!retries_after(x, ec::unreachable, 600s));
}

CAF_TEST(what never waits for space still waits for a manager) {
  transfer_retries x{transfer_kind::checkpoint, true};
  x.never_wait_for_space();
  CAF_CHECK(!retries_after(x, ec::storage_failure, 0s));
  CAF_CHECK(retries_after(x, ec::unreachable, 599s));
}

CAF_TEST(outputs wait for the store but not for files that keep changing) {
  transfer_retries x{transfer_kind::outputs};
  for (auto at = 0s; at < 100h; at += 10h)
    CAF_CHECK(retries_after(x, ec::unreachable, at)
              && retries_after(x, ec::storage_failure, at));
  // A fenced upload is retried, because a new attempt may take over the
  // command.
  CAF_CHECK(retries_after(x, ec::fenced, 100h)
            && !retries_after(x, ec::invalid_argument, 100h));
  CAF_CHECK(retries_after(x, ec::conflict, 100h)
            && retries_after(x, ec::not_found, 100h));
  CAF_CHECK(!retries_after(x, ec::conflict, 100h));
  transfer_retries checkpoint{transfer_kind::checkpoint};
  CAF_CHECK(!retries_after(checkpoint, ec::conflict, 0s));
}
