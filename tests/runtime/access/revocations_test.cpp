// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/revocations.hpp"

#include "runtime/access/token_rules.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

using namespace coppice;

namespace {

proto::RevokedToken revoked_at(int time, bool is_sign_in, int64_t expires_ms) {
  proto::TokenRow x;
  x.set_hash(hash_token(std::to_string(time)));
  x.set_holder(is_sign_in ? "ann" : "");
  x.set_is_for_browser(is_sign_in);
  x.set_expires_ms(expires_ms);
  return revocation_of(x, time);
}

} // namespace

CAF_TEST(a revoked token is forgotten once it has expired) {
  proto::TrustRow x;
  *x.add_tokens() = revoked_at(1, false, 10);
  *x.add_tokens() = revoked_at(2, false, 0);
  proto::TrustRow all;
  merge_revocations(all, x, 9);
  CAF_CHECK_EQUAL(missing_revocations(all, x).tokens_size(), 0);
  merge_revocations(all, {}, 10);
  CAF_REQUIRE_EQUAL(all.tokens_size(), 1);
  CAF_CHECK_EQUAL(all.tokens(0).revoked_ms(), 2);
}

CAF_TEST(nodes agree in any order and no flood of sign - outs frees a token) {
  std::vector<proto::TrustRow> parts(5);
  for (auto i = 0; i < max_revoked_tokens + 500; ++i)
    *parts[static_cast<size_t>(i) % parts.size()].add_tokens()
      = revoked_at(i, i >= 10, 0);
  parts.push_back(parts[0]);
  std::string first;
  for (unsigned seed = 0; seed < 3; ++seed) {
    std::shuffle(parts.begin(), parts.end(), std::mt19937{seed});
    proto::TrustRow all;
    for (auto& x : parts)
      merge_revocations(all, x, 0);
    CAF_CHECK_EQUAL(all.tokens_size(), max_revoked_tokens);
    CAF_CHECK_EQUAL(
      std::ranges::count(all.tokens(), false, &proto::RevokedToken::is_sign_in),
      10);
    first = seed == 0 ? all.SerializeAsString() : first;
    CAF_CHECK(all.SerializeAsString() == first);
  }
}
