// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/release.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(versions are compared by their numbers) {
  for (auto* x : {"0.14", "0.14.0", "0.15.2", "0.100.0", "1.0.0", "10.2.0"})
    CAF_CHECK(is_supported_release(x));
  for (auto* x : {"0.13.9", "0.6.0", "0.1.0", "0.2.14"})
    CAF_CHECK(!is_supported_release(x));
}

CAF_TEST(a malformed version is not supported) {
  for (auto* x : {"", "0", "0.", ".14", "v1.0", "-1.0", "0.99999999999"})
    CAF_CHECK(!is_supported_release(x));
}

CAF_TEST(the refusal says what to do and is not final for the node) {
  auto why = unsupported_node("w1");
  CAF_CHECK(why.code == ec::protocol_violation);
  CAF_CHECK_EQUAL(why.message,
                  "node w1 runs a version before 0.14, which this cluster does "
                  "not support: upgrade it");
}
