// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/renewal.hpp"

#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>

namespace coppice::tls {

inline constexpr std::chrono::milliseconds invitation_life
  = std::chrono::hours{1};

/// Encodes an invitation as a single word for users to copy.
std::string encode_invitation(const proto::Invitation& x);

/// Decodes an invitation, ignoring whitespace and quotes added by copying.
/// @returns `invalid_argument`, also if it is cut or mistyped.
result<proto::Invitation> parse_invitation(std::string_view text);

/// Returns the fingerprint of the public key in *x*, by which an invitation
/// pins its CA.
std::string pin_of(const certificate& x);

/// The invitations of one manager. Each is a file that is named by its hash, so
/// they need no leader: managers can join before their cluster has begun.
class invitation_book {
public:
  explicit invitation_book(std::filesystem::path dir) : dir_(std::move(dir)) {}

  /// Makes an invitation, and removes old ones. Blocks on the disk.
  /// @param holder Its `since_ms` is ignored.
  result<proto::Invitation> invite(const credential& by, proto::Identity holder,
                                   const proto::TrustRow& trust,
                                   int64_t now) const;

  /// Redeems an invitation for a grant. A request with the same public key may
  /// be repeated, in case the reply was lost. Blocks on the disk; not
  /// thread-safe.
  result<std::string> redeem(const credential& by, const proto::JoinRequest& x,
                             const proto::TrustRow& trust, dates when) const;

private:
  std::filesystem::path file_of(const std::string& encoded) const;

  void remove_old() const;

  std::filesystem::path dir_;
};

} // namespace coppice::tls
