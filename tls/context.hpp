// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/credential.hpp"

#include <memory>
#include <string_view>
#include <vector>

// Creates the OpenSSL context for each kind of connection.

namespace coppice::tls {

/// Immutable, and shared by all threads.
using context = std::shared_ptr<SSL_CTX>;

// ALPN names of the protocols that run over TLS.
inline constexpr std::string_view node_protocol = "coppice-node";
inline constexpr std::string_view client_protocol = "coppice-client";
inline constexpr std::string_view service_protocol = "coppice-http";
inline constexpr std::string_view join_protocol = "coppice-join";

/// Returns the context for both ends of connections within the cluster. It
/// requires TLS 1.3, and a peer's certificate must be signed by the cluster's
/// CA. A connecting peer may omit its certificate.
context cluster_context(const credential& x);

/// Returns the context for joining a cluster. It accepts any certificate, so
/// the caller must verify the peer.
context unverified_context();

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

/// Sets up SNI on the context of the first site: a client gets the certificate
/// for its host name that expires last.
void choose_by_host(const std::vector<site>& xs);

/// Returns the certificates that the holder of *x* shows.
std::vector<certificate> chain_of(const credential& x);

} // namespace coppice::tls
