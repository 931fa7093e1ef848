// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

// OpenSSL's keys and certificates, and their PEM text. Both are immutable.

namespace coppice::tls {

using key = std::shared_ptr<EVP_PKEY>;

using certificate = std::shared_ptr<X509>;

/// Owns an object of OpenSSL that *Free* releases.
template <auto Free, class T>
auto owned(T* x) {
  auto release = [](T* y) { Free(y); };
  return std::unique_ptr<T, decltype(release)>{x};
}

/// Returns a new key on the curve P-256.
key make_key();

std::string random_bytes(size_t n);

/// Returns the SHA-256 hash of *x*, 32 bytes.
std::string digest(std::string_view x);

std::string sign(const key& by, std::string_view text);

bool is_valid_signature(const key& by, std::string_view text,
                        std::string_view signature);

bool is_same_key(const key& x, const key& y);

/// Returns the public key of *x*.
key key_of(const certificate& x);

std::string to_pem(const certificate& x);

std::string public_pem(const key& x);

/// @param password Encrypts it unless empty.
std::string private_pem(const key& x, const std::string& password = {});

/// Reads all certificates in *text*, and skips everything else.
std::vector<certificate> read_certificates(std::string_view text);

/// Reads all private keys in *text*, and skips everything else.
std::vector<key> read_private_keys(std::string_view text,
                                   const std::string& password = {});

/// @returns Null unless *text* has a key of the kind that `make_key` makes.
key read_public_key(std::string_view text);

} // namespace coppice::tls
