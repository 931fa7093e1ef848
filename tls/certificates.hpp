// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "runtime/error.hpp"
#include "tls/keys.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

// Makes the certificates of a cluster, and reads what they say. Times are Unix
// times in milliseconds.

namespace coppice::tls {

/// Maximum number of hosts in a certificate.
inline constexpr size_t max_hosts = 100;

/// Returns whether a certificate can name *x*: an address, or a host name.
bool is_host(const std::string& x);

/// A certificate that can sign others, with its private key.
struct authority {
  /// The CA's certificate.
  certificate own;
  key secret;
};

/// Makes a CA that lasts ten years.
authority make_authority(uint32_t generation, int64_t now);

/// Cross-signs the CA *next* with *former*, so that peers that trust only
/// *former* accept the certificates that *next* signs.
certificate make_bridge(const authority& former, const certificate& next);

/// The holder, key, hosts and validity of a certificate to issue.
struct terms {
  proto::Identity holder;
  key public_key;
  std::vector<std::string> hosts;
  int64_t now = 0;
  std::chrono::milliseconds validity{0};
};

/// @returns `invalid_argument` if *x* cannot be written into a certificate.
result<certificate> issue(const authority& by, const terms& x);

/// Returns the identity in *x*; of kind `STRANGER` if it has none.
proto::Identity holder_of(X509* x);

int64_t issued_at(const certificate& x);

int64_t expires_at(const certificate& x);

/// Returns the number of the CA that signed *x*.
uint32_t generation_of(X509* x);

/// Returns what the cluster records of *x*.
proto::CredentialRow row_of(const certificate& x);

bool has_host(const certificate& x, const std::string& host);

bool is_signed_by(const certificate& x, const certificate& issuer);

/// Checks that *x* is valid at the time *now*.
/// @returns `protocol_violation` that says which clock or holder is at fault.
result<> check_dates(X509* x, int64_t now);

/// Returns "2026-12-20 20:06 UTC".
std::string format_utc_minute(int64_t time);

} // namespace coppice::tls
