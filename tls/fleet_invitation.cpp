// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/fleet_invitation.hpp"

#include "runtime/access/identity.hpp"
#include "tls/invitation.hpp"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>

namespace coppice::tls {

namespace {

constexpr std::chrono::milliseconds max_fleet_invitation_life
  = std::chrono::days{3'650};

std::string invitation_hmac(const credential& by, proto::Invitation x) {
  x.clear_secret();
  auto text = x.SerializeAsString();
  auto secret = digest("coppice fleet\n" + private_pem(by.issuer_secret));
  std::array<unsigned char, EVP_MAX_MD_SIZE> seal{};
  unsigned size = 0;
  HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       seal.data(), &size);
  return {seal.begin(), seal.begin() + size};
}

bool has_valid_hmac(const credential& by, const proto::Invitation& x) {
  auto seal = invitation_hmac(by, x);
  return !seal.empty() && seal.size() == x.secret().size()
         && CRYPTO_memcmp(seal.data(), x.secret().data(), seal.size()) == 0;
}

} // namespace

result<proto::Invitation>
invite_fleet(const credential& by, const proto::InviteRequest& x,
             const proto::TrustRow& trust, int64_t now) {
  COPPICE_TRY(check_identity(x.holder()));
  if (x.for_ms() <= 0 || x.for_ms() > max_fleet_invitation_life.count())
    return error{ec::invalid_argument, "a fleet is invited for up to 10 years"};
  proto::Invitation out;
  *out.mutable_holder() = x.holder();
  out.mutable_holder()->set_since_ms(
    std::max(now, revoked_until(trust, x.holder().name()) + 1));
  out.set_authority(pin_of(by.issuer));
  out.set_issuer(by.holder().name());
  out.set_expires_ms(now + x.for_ms());
  out.set_cluster(x.cluster());
  *out.mutable_managers() = x.managers();
  out.set_secret(invitation_hmac(by, out));
  return out;
}

result<std::string> admit_to_fleet(const credential& by,
                                   const proto::JoinRequest& x,
                                   const proto::TrustRow& trust, dates when) {
  proto::Invitation shown;
  if (!shown.ParseFromString(x.invitation()) || !has_valid_hmac(by, shown))
    return error{ec::conflict, "the invitation is not for this cluster"};
  auto holder = shown.holder();
  holder.set_kind(proto::Identity::WORKER);
  holder.set_fleet(holder.name());
  holder.set_name(x.name());
  auto refuse = [&](const std::string& why) {
    return error{ec::conflict, "the invitation " + why
                                 + "; 'coppice tls invite fleet "
                                 + holder.fleet() + "' makes another"};
  };
  COPPICE_TRY(check_identity(holder));
  if (is_revoked(trust, holder))
    return refuse("is revoked");
  if (shown.expires_ms() <= when.now)
    return refuse("expired at " + format_utc_minute(shown.expires_ms()));
  return grant(
    by, {holder, read_public_key(x.public_key()), {}, when.now, when.validity});
}

} // namespace coppice::tls
