// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <boost/crc.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace coppice::http {

/// Writes a body as gzip, without compressing it. Unlike plain text, gzip has
/// bytes that mean nothing, which keep a silent answer alive behind a proxy;
/// and an end, without which a client knows that the answer was cut off.
class gzip_writer {
public:
  /// Returns the next part, which clients can unpack at once. It is not empty,
  /// even if *text* is.
  std::string write(std::string_view text);

  /// Returns the last part.
  std::string finish();

private:
  std::string begin();

  boost::crc_32_type checksum_;
  /// Modulo 2^32, as the format has it.
  uint32_t size_ = 0;
  bool has_begun_ = false;
};

} // namespace coppice::http
