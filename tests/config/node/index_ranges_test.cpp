// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/index_ranges.hpp"

#include <caf/test/unit_test.hpp>

#include <vector>

using namespace coppice;

CAF_TEST(ranges have both ends and are merged) {
  auto xs = parse_index_ranges("10-15:2,3,11-12", 10).value();
  CAF_CHECK(xs == (std::vector<uint32_t>{3, 10, 11, 12, 14}));
  CAF_CHECK(format_index_ranges(xs) == "3,10-12,14");
  CAF_CHECK(parse_index_ranges("4294967294-4294967295:9", 1).has_value());
}

CAF_TEST(wrong ranges are refused) {
  for (auto* text : {"", "1,", "2-1", "1-", "-1", "1:2", "1-3:0", "a", "1-2-3",
                     "4294967296"})
    CAF_CHECK(!parse_index_ranges(text, 100));
}

CAF_TEST(the limit counts all ranges together) {
  CAF_CHECK(parse_index_ranges("1-2,7", 3).has_value());
  CAF_CHECK(!parse_index_ranges("1-2,7-8", 3));
  CAF_CHECK(!parse_index_ranges("0-4294967295", 3));
}
