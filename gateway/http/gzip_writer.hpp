// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <boost/crc.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace coppice::http {

/// Writes a body in gzip format without compressing it. Empty gzip blocks keep
/// an idle response alive behind a proxy without adding text, and the trailer
/// lets a client detect a truncated response.
class gzip_writer {
public:
  /// Returns the next part, which clients can unpack at once. It is not empty,
  /// even if *text* is.
  std::string write(std::string_view text);

  /// Returns the last part.
  std::string finish();

private:
  /// Returns the gzip header on the first call, and nothing afterwards.
  std::string begin();

  boost::crc_32_type checksum_;
  /// Size of the text modulo 2^32, for the gzip trailer.
  uint32_t size_ = 0;
  bool has_written_header_ = false;
};

} // namespace coppice::http
