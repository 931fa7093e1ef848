// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/certificates.hpp"

#include <filesystem>
#include <string>
#include <string_view>

namespace coppice::tls {

/// All that a node or client needs for TLS. It is one PEM file.
struct credential {
  key secret;
  certificate own;
  /// The CA that has signed *own*.
  certificate issuer;
  /// During a CA replacement: the previous CA, and the current CA cross-signed
  /// by it. Otherwise null.
  certificate former;
  certificate bridge;
  /// Private key of *issuer*; only managers have it.
  key issuer_secret;

  proto::Identity holder() const {
    return holder_of(own.get());
  }

  uint32_t generation() const {
    return generation_of(own.get());
  }

  /// Returns the certificates of the trusted CAs as PEM.
  std::string authorities() const;
};

std::string to_pem(const credential& x);

/// Returns the grant: the credential as PEM, without the holder's private key.
std::string grant_of(const credential& x);

/// @returns `invalid_argument` with a message such as "has no private key", to
///          which the caller prepends a name.
result<credential> parse_credential(std::string_view text);

/// @returns An error that names the file. A world-readable file is rejected.
result<credential> load_credential(const std::filesystem::path& file);

/// Creates the folder of *file* if it is missing, and checks that it is
/// writable.
result<> prepare_private_file(const std::filesystem::path& file);

/// Replaces *file* durably and in one step. It belongs to the owner of its
/// folder, and nobody else can read it.
result<> save_private_file(const std::filesystem::path& file,
                           std::string_view text);

} // namespace coppice::tls
