// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>

// How answers look on the wire. Pure functions.

namespace coppice::http {

/// What the server knows about an answer besides the answer itself.
struct framing {
  /// HTTP version of the request: 10 or 11.
  unsigned version = 11;
  /// Whether the connection stays open for another request.
  bool keep_alive = true;
  /// Size of the body; `nullopt` if it comes in parts.
  std::optional<uint64_t> size;
  std::time_t now = 0;
};

/// Returns whether an answer is sent in chunks. If it comes in parts but not in
/// chunks, the end of the connection ends it.
bool is_chunked(const framing& x);

/// Renders status line and headers. Nothing in *x* can end its line.
std::string render_head(const response& x, const framing& how);

/// Renders the line before a chunk of *size* bytes.
std::string render_chunk_head(size_t size);

/// Follows the bytes of a chunk.
inline constexpr std::string_view chunk_end = "\r\n";

/// Renders *part*, which is not empty, as a chunk.
std::string render_chunk(std::string_view part);

/// Ends a body in chunks.
inline constexpr std::string_view last_chunk = "0\r\n\r\n";

/// Returns the name of a status, such as "Not Found"; empty if it is unknown.
std::string_view status_name(unsigned status);

/// Returns *now* in the format of the header Date.
std::string http_date(std::time_t now);

} // namespace coppice::http
