// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/credential.hpp"

#include <memory>
#include <string_view>
#include <vector>

// The settings of TLS for each use.

namespace coppice::tls {

/// Immutable, and shared by all threads.
using context = std::shared_ptr<SSL_CTX>;

// What both ends speak after the handshake; they agree on it by ALPN.
inline constexpr std::string_view node_protocol = "coppice-node";
inline constexpr std::string_view client_protocol = "coppice-client";
inline constexpr std::string_view service_protocol = "coppice-http";
inline constexpr std::string_view join_protocol = "coppice-join";

/// For both ends of the cluster's own connections: TLS 1.3, and a certificate
/// of the other end must be of the cluster. One that dials need not show any.
context cluster_context(const credential& x);

/// For a join. It accepts any certificate: the caller must check that.
context stranger_context();

/// For HTTPS, from TLS 1.2 on.
/// @param chain Not empty; begins with the certificate for *secret*.
/// @returns `invalid_argument` with OpenSSL's reason.
result<context> web_context(const key& secret,
                            const std::vector<certificate>& chain);

/// A certificate for HTTPS, and its `web_context`.
struct site {
  certificate own;
  context settings;
};

/// Makes the first of *xs* hand a client over to the one that has the host
/// that it asks for, and lasts longest.
void choose_by_host(const std::vector<site>& xs);

/// Returns the certificates that the holder of *x* shows.
std::vector<certificate> chain_of(const credential& x);

} // namespace coppice::tls
