// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/sha256.hpp"

#include "runtime/text/strings.hpp"

#include <openssl/evp.h>

#include <array>
#include <new>

namespace coppice {

sha256::sha256() : context_(EVP_MD_CTX_new()) {
  if (!context_)
    throw std::bad_alloc();
  begin();
}

void sha256::update(std::string_view bytes) {
  EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
}

std::string sha256::finish() {
  return to_hex(finish_bytes());
}

std::string sha256::finish_bytes() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> sum{};
  unsigned size = 0;
  EVP_DigestFinal_ex(context_.get(), sum.data(), &size);
  begin();
  return {reinterpret_cast<const char*>(sum.data()), size};
}

void sha256::free_context::operator()(evp_md_ctx_st* x) const noexcept {
  EVP_MD_CTX_free(x);
}

void sha256::begin() {
  // `EVP_sha256` would search the providers each time.
  static const auto* method = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  // Fails only if OpenSSL was built without SHA-256.
  if (EVP_DigestInit_ex(context_.get(), method, nullptr) != 1)
    throw std::bad_alloc();
}

} // namespace coppice
