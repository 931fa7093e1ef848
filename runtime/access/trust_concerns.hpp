// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <string>
#include <vector>

// The warnings about TLS that `coppice status` shows.

namespace coppice {

/// What a manager knows of the CA.
struct authority_info {
  /// Number of the current CA; 0 if the manager has no credential.
  uint32_t generation = 0;
  int64_t expires_ms = 0;
  /// Whether the previous CA is still trusted, during a replacement.
  bool trusts_former = false;
};

using credential_rows = std::vector<proto::CredentialRow>;

/// Returns the holders of valid credentials that a former CA has signed.
std::vector<std::string> holders_on_former_ca(const credential_rows& xs,
                                              uint32_t generation,
                                              int64_t now_ms);

/// Returns "a, b, c and 7 more".
std::string some_names(const std::vector<std::string>& xs);

/// Returns warnings about credentials or a CA that expire soon, and about a CA
/// replacement in progress.
std::vector<proto::Concern> credential_concerns(const credential_rows& xs,
                                                const authority_info& ca,
                                                int64_t now_ms);

/// Returns whether any node has TLS.
bool uses_tls(const proto::NodesReply& x);

/// Names the healthy nodes that accept connections without TLS, if any has TLS.
std::vector<proto::Concern> plain_concerns(const proto::NodesReply& x);

} // namespace coppice
