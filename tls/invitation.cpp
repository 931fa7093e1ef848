// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/invitation.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/os/files.hpp"
#include "runtime/sha256.hpp"
#include "runtime/text/base64url.hpp"
#include "runtime/text/name_rule.hpp"

#include <algorithm>

namespace coppice::tls {

namespace {

constexpr std::string_view invitation_prefix = "invite_";
constexpr size_t max_invitation_chars = 4'000;
constexpr size_t invitation_checksum_bytes = 4;
constexpr size_t ca_fingerprint_bytes = 20;
constexpr size_t invitation_secret_bytes = 16;

error refuse_invitation(const std::string& why) {
  return {ec::conflict, "the invitation " + why};
}

} // namespace

std::string encode_invitation(const proto::Invitation& x) {
  auto bytes = x.SerializeAsString();
  return std::string{invitation_prefix}
         + to_base64url(digest(bytes).substr(0, invitation_checksum_bytes)
                        + bytes);
}

result<proto::Invitation> parse_invitation(std::string_view text) {
  std::string word{text.substr(0, 2 * max_invitation_chars)};
  std::erase_if(word, [](char c) {
    return std::string_view{" \t\r\n'\""}.find(c) != std::string_view::npos;
  });
  if (!word.starts_with(invitation_prefix))
    return error{ec::invalid_argument,
                 "that is not an invitation: 'coppice tls invite' prints a "
                 "word that begins with 'invite_'"};
  auto letters = word.substr(invitation_prefix.size());
  auto bytes = is_name(letters, max_invitation_chars, "-_")
                 ? from_base64url(letters)
                 : "";
  auto check = bytes.substr(0, invitation_checksum_bytes);
  bytes.erase(0, invitation_checksum_bytes);
  proto::Invitation x;
  if (check != digest(bytes).substr(0, invitation_checksum_bytes)
      || !x.ParseFromString(bytes) || !check_identity(x.holder())
      || !check_holder_name(x.issuer()))
    return error{ec::invalid_argument,
                 "the invitation was truncated or changed when it was copied"};
  return x;
}

std::string pin_of(const certificate& x) {
  auto of = key_of(x);
  return of ? digest(public_pem(of)).substr(0, ca_fingerprint_bytes) : "none";
}

result<proto::Invitation>
invitation_book::invite(const credential& by, proto::Identity holder,
                        const proto::TrustRow& trust, int64_t now) const {
  COPPICE_TRY(check_identity(holder));
  holder.set_since_ms(std::max(now, revoked_until(trust, holder.name()) + 1));
  proto::Invitation x;
  *x.mutable_holder() = std::move(holder);
  x.set_secret(random_bytes(invitation_secret_bytes));
  x.set_authority(pin_of(by.issuer));
  x.set_issuer(by.holder().name());
  remove_old();
  COPPICE_TRY(save_private_file(file_of(x.SerializeAsString()), ""));
  return x;
}

result<std::string>
invitation_book::redeem(const credential& by, const proto::JoinRequest& x,
                        const proto::TrustRow& trust, dates when) const {
  // The file is named by the hash of the invitation, so its existence
  // authenticates every field.
  auto file = file_of(x.invitation());
  auto used_by = read_file(file);
  proto::Invitation asked;
  auto is_known = asked.ParseFromString(x.invitation()) && used_by;
  auto& holder = asked.holder();
  if (holder.since_ms() < when.now - invitation_life.count())
    return refuse_invitation("has expired; 'coppice tls invite' makes another");
  if (!is_known)
    return refuse_invitation("is not known to manager " + by.holder().name());
  if (is_revoked(trust, holder))
    return refuse_invitation("is revoked");
  if (!used_by.value().empty() && used_by.value() != x.public_key())
    return refuse_invitation("has been used; if not by you, run 'coppice tls "
                             "revoke "
                             + holder.name() + "'");
  auto granted = grant(by, {holder,
                            read_public_key(x.public_key()),
                            {x.hosts().begin(), x.hosts().end()},
                            when.now,
                            when.validity});
  if (!granted)
    return granted;
  COPPICE_TRY(save_private_file(file, x.public_key()));
  return granted;
}

std::filesystem::path
invitation_book::file_of(const std::string& encoded) const {
  sha256 hash;
  hash.update(encoded);
  return dir_ / hash.finish();
}

void invitation_book::remove_old() const {
  namespace fs = std::filesystem;
  auto oldest = fs::file_time_type::clock::now() - 2 * invitation_life;
  // Errors are ignored: a file that is not removed has expired anyway.
  std::error_code listing;
  std::error_code ignored;
  for (fs::directory_iterator i{dir_, listing}, end; !listing && i != end;
       i.increment(listing))
    if (i->last_write_time(ignored) < oldest)
      fs::remove(i->path(), ignored);
}

} // namespace coppice::tls
