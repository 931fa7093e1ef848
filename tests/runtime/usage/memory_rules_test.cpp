// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/memory_rules.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Returns the report of a command that exited with these memory peaks.
proto::CommandExited exited(uint64_t measured, uint64_t largest_process) {
  proto::CommandExited x;
  x.set_peak_bytes(measured);
  x.set_max_resident_bytes(largest_process);
  return x;
}

} // namespace

CAF_TEST(slow measurements are repeated less often) {
  CAF_CHECK(delay_after_measuring(1ms, true) == 100ms);
  CAF_CHECK(delay_after_measuring(1ms, false) == 1s);
  CAF_CHECK(delay_after_measuring(50ms, true) == 500ms);
  CAF_CHECK(delay_after_measuring(50ms, false) == 5s);
}

CAF_TEST(the kernel knows of peaks between measurements) {
  proto::ExecPayload exec;
  CAF_CHECK_EQUAL(peak_of(exited(10, 30), exec), 30u);
  CAF_CHECK_EQUAL(peak_of(exited(40, 30), exec), 40u);
  CAF_MESSAGE("above the ram of a command that lived, it has counted files");
  exec.mutable_resources()->set_ram_bytes(20);
  CAF_CHECK_EQUAL(peak_of(exited(10, 30), exec), 10u);
  CAF_CHECK_EQUAL(peak_of(exited(0, 30), exec), 30u);
}

CAF_TEST(under a limit of address space the largest process counts) {
  proto::ExecPayload exec;
  exec.mutable_limits()->set_memory_bytes(100);
  auto end = exited(40, 30);
  CAF_CHECK_EQUAL(peak_of(end, exec), 30u);
  end.set_exceeded_ram(true);
  CAF_CHECK_EQUAL(peak_of(end, exec), 40u);
}
