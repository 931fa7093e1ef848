// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/transfer_meter.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a transfer shows its recent rate and the time left) {
  constexpr uint64_t mib = uint64_t{1} << 20;
  transfer_meter meter;
  const transfer_meter::time_point start;
  CAF_CHECK_EQUAL(meter.advance(0, 900 * mib, start), "0 B of 900.0 MiB");
  CAF_CHECK_EQUAL(meter.advance(100 * mib, 900 * mib, start + 10s),
                  "100.0 MiB of 900.0 MiB, 10.0 MiB/s, 1m20s left");
  CAF_CHECK(meter.advance(130 * mib, 900 * mib, start + 40s)
              .ends_with(", 1.0 MiB/s, 13m left"));
  CAF_MESSAGE("one that starts over has no rate yet");
  CAF_CHECK_EQUAL(meter.advance(mib, 900 * mib, start + 41s),
                  "1.0 MiB of 900.0 MiB");
}
