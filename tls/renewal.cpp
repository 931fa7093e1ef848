// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/renewal.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/sha256.hpp"

#include <algorithm>

namespace coppice::tls {

namespace {

/// The prefix ensures that a signature made for another purpose is not a valid
/// proof.
std::string text_to_prove(const proto::RenewRequest& x) {
  return "coppice renewal\n" + x.public_key();
}

/// Returns the password that encrypts the next CA's key, derived from the
/// current CA's key.
std::string password_from(const credential& x) {
  sha256 hash;
  hash.update("coppice succession\n" + private_pem(x.issuer_secret));
  return hash.finish();
}

certificate parse_single_certificate(const std::string& text) {
  auto found = read_certificates(text);
  return found.size() == 1 ? found.front() : nullptr;
}

/// Gives a manager's credential a new key and certificate.
result<credential> sign_own(credential x, const proto::Identity& holder,
                            const host_list& hosts, dates when) {
  x.secret = make_key();
  x.own
    = COPPICE_TRY(issue({x.issuer, x.issuer_secret},
                        {holder, x.secret, hosts, when.now, when.validity}));
  return x;
}

} // namespace

result<credential> found_cluster(const std::string& manager,
                                 const host_list& hosts, dates when) {
  proto::Identity holder;
  holder.set_kind(proto::Identity::MANAGER);
  holder.set_name(manager);
  holder.set_since_ms(when.now);
  auto first = make_authority(1, when.now);
  credential x;
  x.issuer = first.own;
  x.issuer_secret = first.secret;
  return sign_own(std::move(x), holder, hosts, when);
}

result<std::string> grant(const credential& by, const terms& x) {
  auto granted = x;
  if (!x.holder.fleet().empty())
    granted.validity = std::min(x.validity, fleet_validity);
  auto own = COPPICE_TRY(issue({by.issuer, by.issuer_secret}, granted));
  auto out = by;
  out.own = std::move(own);
  if (x.holder.kind() != proto::Identity::MANAGER)
    out.issuer_secret = nullptr;
  return grant_of(out);
}

bool is_due(const credential& x, const host_list& hosts, int64_t now) {
  auto issued = issued_at(x.own);
  return !check_dates(x.own.get(), now)
         || now - issued >= (expires_at(x.own) - issued) / 3
         || !std::ranges::all_of(hosts,
                                 [&](auto& y) { return has_host(x.own, y); });
}

result<credential> renew_here(const credential& x, const host_list& hosts,
                              dates when) {
  return sign_own(x, x.holder(), hosts, when);
}

renewal::renewal(const credential& x, const host_list& hosts) {
  request_.set_certificate(to_pem(x.own));
  request_.set_public_key(public_pem(secret_));
  request_.set_proof(sign(x.secret, text_to_prove(request_)));
  request_.mutable_hosts()->Add(hosts.begin(), hosts.end());
}

result<credential> renewal::finish(const std::string& granted) const {
  auto x = parse_credential(private_pem(secret_) + granted);
  if (!x)
    return error{ec::protocol_violation, "the answer " + x.error().message};
  return x;
}

result<std::string> answer_renewal(const credential& by,
                                   const proto::RenewRequest& x,
                                   const proto::TrustRow& trust, dates when) {
  auto last = parse_single_certificate(x.certificate());
  if (!last
      || !(is_signed_by(last, by.issuer)
           || (by.former && is_signed_by(last, by.former)))
      || !is_valid_signature(key_of(last), text_to_prove(x), x.proof()))
    return error{ec::invalid_argument,
                 "the request is not signed with a credential of this cluster"};
  COPPICE_TRY(check_dates(last.get(), when.now));
  auto holder = holder_of(last.get());
  // The grant for a manager would contain the CA's key, and might travel over a
  // link without TLS.
  if (holder.kind() == proto::Identity::MANAGER)
    return error{ec::invalid_argument, "a manager renews its own credential"};
  if (is_revoked(trust, holder))
    return error{ec::conflict, revocation_message(holder)};
  return grant(by, {holder,
                    read_public_key(x.public_key()),
                    {x.hosts().begin(), x.hosts().end()},
                    when.now,
                    when.validity});
}

proto::Succession make_succession(const credential& x, int64_t now) {
  auto next = make_authority(x.generation() + 1, now);
  proto::Succession out;
  out.set_certificate(to_pem(next.own));
  out.set_bridge(to_pem(make_bridge({x.issuer, x.issuer_secret}, next.own)));
  out.set_sealed_key(private_pem(next.secret, password_from(x)));
  return out;
}

bool is_successor(const credential& x, const proto::Succession& next) {
  auto bridge = parse_single_certificate(next.bridge());
  return bridge && is_signed_by(bridge, x.issuer);
}

result<credential> take_over(const credential& x, const proto::Succession& next,
                             const host_list& hosts, dates when) {
  auto secrets = read_private_keys(next.sealed_key(), password_from(x));
  credential out;
  out.issuer = parse_single_certificate(next.certificate());
  out.former = x.issuer;
  out.bridge = parse_single_certificate(next.bridge());
  if (secrets.size() != 1 || !out.issuer
      || !is_same_key(secrets[0], key_of(out.issuer))
      || !is_same_key(secrets[0], key_of(out.bridge)))
    return error{ec::corrupt_store, "the key of the next CA cannot be read"};
  out.issuer_secret = secrets[0];
  return sign_own(std::move(out), x.holder(), hosts, when);
}

std::optional<credential> without_former(const credential& x,
                                         const proto::Succession& last) {
  if (!x.former || !last.is_finished()
      || last.certificate() != to_pem(x.issuer))
    return std::nullopt;
  auto out = x;
  out.former = out.bridge = nullptr;
  return out;
}

upkeep next_upkeep(const credential& x, const proto::Succession& last,
                   const host_list& hosts, int64_t now) {
  if (without_former(x, last))
    return upkeep::drop_former;
  if (is_successor(x, last))
    return x.issuer_secret ? upkeep::take_over : upkeep::ask;
  if (is_due(x, hosts, now))
    return x.issuer_secret ? upkeep::renew_here : upkeep::ask;
  return upkeep::none;
}

bool needs_renewal(const credential& x, const proto::Greeting& node,
                   int64_t now) {
  return is_due(x, {}, now) || x.generation() < node.generation()
         || (x.generation() == node.generation() && x.former
             && !node.trusts_former());
}

} // namespace coppice::tls
