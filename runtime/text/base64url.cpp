// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/base64url.hpp"

#include <openssl/evp.h>

#include <algorithm>

namespace coppice {

std::string to_base64(std::string_view x) {
  std::string out((x.size() + 2) / 3 * 4 + 1, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                  reinterpret_cast<const unsigned char*>(x.data()),
                  static_cast<int>(x.size()));
  out.pop_back();
  return out;
}

std::string to_base64url(std::string_view x) {
  auto out = to_base64(x);
  out.resize((x.size() * 4 + 2) / 3);
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  return out;
}

std::string from_base64url(std::string x) {
  std::ranges::replace(x, '-', '+');
  std::ranges::replace(x, '_', '/');
  auto size = x.size() * 3 / 4;
  x.resize((x.size() + 3) / 4 * 4, 'A');
  std::string out(x.size(), '\0');
  EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                  reinterpret_cast<const unsigned char*>(x.data()),
                  static_cast<int>(x.size()));
  out.resize(size);
  return out;
}

} // namespace coppice
