// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

// Who the holder of a credential is.

namespace coppice {

inline constexpr size_t max_holder_name = 64;

/// Shorter than `max_holder_name`, because the names of a fleet's nodes add a
/// suffix to it.
inline constexpr size_t max_fleet_name = 40;

/// Returns "client", "worker", "manager", "fleet" or "stranger".
std::string_view kind_name(proto::Identity::Kind x) noexcept;

/// The opposite of `kind_name`.
proto::Identity::Kind parse_holder_kind(std::string_view x) noexcept;

bool is_node(const proto::Identity& x) noexcept;

/// Returns "worker w1", or "client ann".
std::string describe(const proto::Identity& x);

/// @returns `invalid_argument` unless *x* is a name that a holder may have.
result<> check_holder_name(std::string_view x);

/// @returns `invalid_argument` unless a credential can be made for *x*.
result<> check_identity(const proto::Identity& x);

/// Returns "coppice:KIND:NAME:ROLE:SINCE", which is in the certificate. A
/// worker has its fleet in place of a role.
std::string to_uri(const proto::Identity& x);

/// The opposite of `to_uri`; a stranger for any other text.
proto::Identity identity_in(std::string_view uri);

/// Returns the time up to which credentials invited under *name* are revoked; 0
/// if none are.
int64_t revoked_until(const proto::TrustRow& trust, std::string_view name);

/// Returns whether *x* or its fleet is revoked.
bool is_revoked(const proto::TrustRow& trust, const proto::Identity& x);

/// Returns the error message for a holder whose credential is revoked.
std::string revocation_message(const proto::Identity& x);

/// Adds a revocation, or extends an existing one. Never shortens one.
/// @returns Whether *to* has changed.
bool add_revocation(proto::TrustRow& to, const proto::Revocation& x);

/// Returns whether *x* is of a later invitation or renewal than *known*.
bool supersedes(const proto::CredentialRow& x,
                const proto::CredentialRow& known);

} // namespace coppice
