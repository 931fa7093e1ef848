// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/sign_ins.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/text/base64url.hpp"

#include <algorithm>

namespace coppice {

proto::TokenRow make_sign_in(const proto::SignInRequest& x, int64_t now_ms,
                             std::chrono::milliseconds validity) {
  auto& name = x.holder().name();
  auto suffix = '.' + to_base64url(x.hash().substr(0, 6));
  if (x.is_for_browser() && validity > browser_sign_in_life)
    validity = browser_sign_in_life;
  proto::TokenRow out;
  out.set_name(name.substr(0, max_token_name_bytes - suffix.size()) + suffix);
  out.set_role(x.holder().role());
  out.set_hash(x.hash());
  out.set_expires_ms(now_ms + validity.count());
  out.set_holder(name);
  out.set_holder_since_ms(x.holder().since_ms());
  out.set_is_for_browser(x.is_for_browser());
  return out;
}

void reconcile_sign_ins(std::vector<proto::TokenRow>& tokens,
                        const std::vector<proto::CredentialRow>& credentials,
                        const proto::TrustRow& trust) {
  // Match the time too: the row with this name may come from another
  // invitation.
  auto source_of = [&](const proto::TokenRow& x) {
    return std::ranges::find_if(credentials, [&](auto& y) {
      return y.holder().since_ms() == x.holder_since_ms()
             && y.holder().name() == x.holder();
    });
  };
  std::erase_if(tokens, [&](auto& x) {
    if (x.holder().empty())
      return false;
    auto until = revoked_until(trust, x.holder());
    auto source = source_of(x);
    return (until > 0 && x.holder_since_ms() <= until)
           || (source != credentials.end() && source->is_revoked());
  });
  for (auto& x : tokens)
    if (!x.holder().empty() && !x.is_for_browser())
      if (auto source = source_of(x); source != credentials.end())
        x.set_expires_ms(source->expires_ms());
}

std::string
describe_surviving_tokens(const std::vector<proto::TokenRow>& tokens,
                          const std::string& name) {
  std::string names;
  for (auto& x : tokens)
    if (x.holder().empty() && (x.name() == name || x.by() == name))
      names += (names.empty() ? "" : ", ") + x.name();
  return names.empty()
           ? ""
           : "these tokens have the same name or were created by that user, "
             "and stay valid until 'coppice token revoke': "
               + names;
}

} // namespace coppice
