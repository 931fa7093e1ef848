// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/program.hpp"

#ifdef COPPICE_SANITIZE_ADDRESS
// Otherwise ASan's first allocation reads the clock, which crashes under
// faketime.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" const char* __asan_default_options() {
  return "allocator_release_to_os_interval_ms=-1";
}
#endif

int main(int argc, char** argv) {
  return coppice::run_program(argc, argv, {});
}
