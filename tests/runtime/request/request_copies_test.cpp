// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_copies.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(only a copy that arrives after a later one is overtaken) {
  proto::Request first;
  first.mutable_manager()->set_remove("c");
  auto other = first;
  number_copy(first);
  number_copy(other);
  auto second = first;
  number_copy(second);
  request_copies seen;
  CAF_CHECK(!seen.is_overtaken(first) && !seen.is_overtaken(second));
  CAF_CHECK(seen.is_overtaken(first));
  CAF_CHECK(!seen.is_overtaken(second) && !seen.is_overtaken(other));
}
