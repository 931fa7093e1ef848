// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/class_labels.hpp"

#include "runtime/spec/label_rules.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using labels = std::vector<std::string>;

/// Returns *count* sorted rules of 12 bytes.
labels secrets(int count) {
  labels out;
  for (auto i = 0; i < count; ++i)
    out.push_back("@secret=S" + std::to_string(100 + i));
  return out;
}

} // namespace

CAF_TEST(up to 16 distinct rules are stored as they are) {
  auto rules = secrets(16);
  CAF_CHECK(pack_class_labels(rules) == rules);
  CAF_CHECK(unpack_class_labels(rules) == rules);
  rules.push_back(rules[0]);
  CAF_CHECK(pack_class_labels(rules) == secrets(16));
  CAF_CHECK(unpack_class_labels({}).empty());
}

CAF_TEST(more rules fit the limits of the state machine) {
  auto largest = secrets(243);
  largest.emplace_back("abcd=efgh");
  CAF_REQUIRE(packed_size(largest) == max_packed_label_bytes);
  for (auto& rules : {secrets(17), largest}) {
    auto stored = pack_class_labels({rules.rbegin(), rules.rend()});
    CAF_CHECK(stored.size() <= 16 && std::ranges::is_sorted(stored));
    for (auto& chunk : stored)
      CAF_CHECK(chunk.size() <= 200);
    CAF_CHECK(unpack_class_labels(stored) == rules);
  }
}

CAF_TEST(an older leader mistakes no chunk for a rule) {
  for (auto count = 17; count <= 243; ++count)
    for (auto& chunk : pack_class_labels(secrets(count)))
      CAF_REQUIRE(!parse_class_rule(chunk));
}
