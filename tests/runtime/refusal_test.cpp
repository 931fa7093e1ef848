// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/refusal.hpp"

#include "runtime/text/utf8.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a peer gets the code and the message but not the cause) {
  auto x = to_error(refusal({ec::fenced, "late", error_cause::bucket}).error());
  CAF_CHECK(x.code == ec::fenced && x.message == "late");
  CAF_CHECK(x.cause == error_cause::unspecified);
}

CAF_TEST(a refusal is valid UTF8 and keeps an unknown code) {
  auto reply = refusal(static_cast<ec>(200), "a\xff");
  CAF_CHECK(is_valid_utf8(reply.error().message()));
  CAF_CHECK(code_of(reply.error()) == static_cast<ec>(200));
}
