// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/revocations.hpp"

#include "runtime/access/identity.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <tuple>
#include <vector>

namespace coppice {

proto::RevokedToken revocation_of(const proto::TokenRow& x, int64_t now_ms) {
  constexpr size_t kept_hash_bytes = 16;
  proto::RevokedToken out;
  out.set_hash(x.hash().substr(0, kept_hash_bytes));
  out.set_revoked_ms(now_ms);
  out.set_is_sign_in(!x.holder().empty());
  // Python's sign-in is renewed with its credential.
  if (x.holder().empty() || x.is_for_browser())
    out.set_expires_ms(x.expires_ms());
  return out;
}

void merge_revocations(proto::TrustRow& to, const proto::TrustRow& x,
                       int64_t now_ms) {
  auto added = missing_revocations(to, x);
  for (auto& name : added.revoked())
    add_revocation(to, name);
  std::vector<proto::RevokedToken> all{to.tokens().begin(), to.tokens().end()};
  all.insert(all.end(), added.tokens().begin(), added.tokens().end());
  std::erase_if(all, [&](auto& y) {
    return y.expires_ms() != 0 && y.expires_ms() <= now_ms;
  });
  std::ranges::sort(all, std::greater{}, [](auto& y) {
    return std::tuple{!y.is_sign_in(), y.revoked_ms(),
                      std::string_view{y.hash()}};
  });
  all.resize(std::min(all.size(), size_t{max_revoked_tokens}));
  to.mutable_tokens()->Assign(all.begin(), all.end());
}

proto::TrustRow missing_revocations(const proto::TrustRow& known,
                                    const proto::TrustRow& x) {
  proto::TrustRow out;
  for (auto& name : x.revoked())
    if (revoked_until(known, name.name()) < name.until_ms())
      add_revocation(out, name);
  std::set<std::string_view> hashes;
  for (auto& token : known.tokens())
    hashes.insert(token.hash());
  for (auto& token : x.tokens())
    if (hashes.insert(token.hash()).second)
      *out.add_tokens() = token;
  return out;
}

} // namespace coppice
