// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace coppice {

/// Computes SHA-256 incrementally.
class sha256 {
public:
  // -- constructors, destructors, and assignment operators --------------------

  sha256();

  // -- modifiers --------------------------------------------------------------

  void update(std::string_view bytes);

  /// Returns the hash of all pieces as 64 hexadecimal digits, and starts over.
  std::string finish();

  /// Like `finish`, but returns 32 bytes.
  std::string finish_bytes();

private:
  struct free_context {
    void operator()(evp_md_ctx_st* x) const noexcept;
  };

  void begin();

  // -- member variables -------------------------------------------------------

  std::unique_ptr<evp_md_ctx_st, free_context> context_;
};

} // namespace coppice
