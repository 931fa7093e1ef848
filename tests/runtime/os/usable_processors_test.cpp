// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/shared_room.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

CAF_TEST(the quota of a control group limits the processors) {
  test::temp_folder group;
  auto with = [&](const char* file, const char* text) {
    std::ofstream{group.path() / file} << text;
    return usable_processors({group.path()});
  };
  auto all = usable_processors({});
  CAF_CHECK(with("cpu.max", "50000 100000") == 1);
  CAF_CHECK(with("cpu.max", "150000 100000") == std::min(all, 2u));
  CAF_CHECK(with("cpu.max", "max 100000") == all);
  with("cpu.cfs_period_us", "100000");
  CAF_CHECK(with("cpu.cfs_quota_us", "-1") == all);
  CAF_CHECK(with("cpu.cfs_quota_us", "100000") == 1);
}
