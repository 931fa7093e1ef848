// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/token_rules.hpp"

#include "runtime/text/base64url.hpp"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace coppice {

namespace {

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
         || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

result<> check_name(std::string_view name) {
  if (name.empty() || name.size() > max_token_name_bytes
      || !std::all_of(name.begin(), name.end(), is_name_character))
    return error{ec::invalid_argument, "the name of a token must have 1 to "
                                         + std::to_string(max_token_name_bytes)
                                         + " characters of A-Za-z0-9._-"};
  return ok();
}

result<> check_row(const proto::TokenRow& x) {
  COPPICE_TRY(check_name(x.name()));
  auto fail = [&](std::string_view what) {
    return error{ec::invalid_argument,
                 "token '" + x.name() + "': " + std::string{what}};
  };
  if (!is_role(x.role()))
    return fail("the role must be member, viewer, operator or admin");
  if (x.hash().size() != token_hash_bytes)
    return fail("the hash must have 32 bytes");
  if (x.expires_ms() < 0)
    return fail("its expiry time is before 1970");
  return ok();
}

} // namespace

result<> check_token_change(const proto::TokenCommand& x) {
  switch (x.change_case()) {
    case proto::TokenCommand::kCreated:
      return check_row(x.created());
    case proto::TokenCommand::kRevoked:
      return check_name(x.revoked());
    case proto::TokenCommand::CHANGE_NOT_SET:
      break;
  }
  return error{ec::invalid_argument,
               "the request neither creates nor revokes a token"};
}

std::string_view role_name(proto::TokenRole x) noexcept {
  switch (x) {
    case proto::MEMBER:
      return "member";
    case proto::VIEWER:
      return "viewer";
    case proto::OPERATOR:
      return "operator";
    case proto::ADMIN:
      return "admin";
    default: // Protobuf's own, and those of a newer version.
      return "unknown";
  }
}

result<proto::TokenRole> parse_role(std::string_view text) {
  for (auto x : {proto::MEMBER, proto::VIEWER, proto::OPERATOR, proto::ADMIN})
    if (text == role_name(x))
      return x;
  return error{ec::invalid_argument,
               "'" + std::string{text}
                 + "' is not a role; use member, viewer, operator or admin"};
}

std::string render_token(std::string_view secret) {
  return std::string{token_prefix} + to_base64url(secret);
}

std::string hash_token(std::string_view token) {
  std::array<unsigned char, token_hash_bytes> out{};
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(),
         out.data());
  return {out.begin(), out.end()};
}

bool is_same_hash(std::string_view x, std::string_view y) noexcept {
  return x.size() == y.size()
         && CRYPTO_memcmp(x.data(), y.data(), x.size()) == 0;
}

} // namespace coppice
