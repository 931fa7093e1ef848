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

result<proto::TokenCommand>
plan_browser_change(const proto::SignInRequest& x,
                    const std::vector<proto::TokenRow>& tokens,
                    const std::string& hash, int64_t now_ms,
                    std::chrono::milliseconds validity) {
  auto from
    = std::ranges::find(tokens, hash_token(x.has_open() ? x.open() : x.close()),
                        &proto::TokenRow::hash);
  if (from == tokens.end()
      || (from->expires_ms() != 0 && from->expires_ms() <= now_ms))
    return error{ec::not_found, std::string{token_is_invalid}};
  // A copy of a browser's sign-in must not lead to one that outlasts it.
  if ((from->is_for_browser() && !from->is_link()) == x.has_open())
    return error{ec::conflict, x.has_open()
                                 ? "this token is a browser's sign-in already"
                                 : "this token is not a browser's sign-in; "
                                   "'coppice token revoke' ends it"};
  proto::TokenCommand out;
  if (x.has_close()) {
    out.set_revoked(from->name());
    return out;
  }
  auto is_plain = from->holder().empty();
  proto::SignInRequest next;
  next.set_hash(hash);
  next.set_is_for_browser(true);
  next.mutable_holder()->set_name(is_plain ? from->name() : from->holder());
  next.mutable_holder()->set_role(from->role());
  next.mutable_holder()->set_since_ms(from->holder_since_ms());
  auto& row = *out.mutable_created() = make_sign_in(next, now_ms, validity);
  row.set_parent(from->hash());
  if (is_plain)
    row.set_expires_ms(from->expires_ms());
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
    if (!needs_credential(x))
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
    if (x.holder().empty() && x.name() != name && x.by() == name)
      names += (names.empty() ? "" : ", ") + x.name();
  return names.empty()
           ? ""
           : "these tokens, which " + name
               + " may know, stay valid until 'coppice token revoke': " + names;
}

} // namespace coppice
