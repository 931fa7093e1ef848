// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/gzip_writer.hpp"

#include <utility>

namespace coppice::http {

namespace {

/// RFC 1952: deflate, no flags, no date, any system.
constexpr std::string_view gzip_head{"\x1f\x8b\x08\0\0\0\0\0\0\xff", 10};

constexpr size_t max_stored_block = 0xFFFF;

void append_little_endian(std::string& out, size_t x, int bytes) {
  for (; bytes > 0; --bytes, x >>= 8)
    out += static_cast<char>(x & 0xFF);
}

/// RFC 1951, 3.2.4.
void append_stored_block(std::string& out, std::string_view text,
                         bool is_last) {
  out += is_last ? '\1' : '\0';
  append_little_endian(out, text.size(), 2);
  append_little_endian(out, ~text.size(), 2);
  out += text;
}

} // namespace

std::string gzip_writer::begin() {
  return std::string{std::exchange(has_written_header_, true) ? "" : gzip_head};
}

std::string gzip_writer::write(std::string_view text) {
  auto out = begin();
  checksum_.process_bytes(text.data(), text.size());
  size_ += static_cast<uint32_t>(text.size());
  for (size_t at = 0; at < text.size(); at += max_stored_block)
    append_stored_block(out, text.substr(at, max_stored_block), false);
  // Some clients hold the text back until they see an empty block.
  append_stored_block(out, {}, false);
  return out;
}

std::string gzip_writer::finish() {
  auto out = begin();
  append_stored_block(out, {}, true);
  append_little_endian(out, checksum_.checksum(), 4);
  append_little_endian(out, size_, 4);
  return out;
}

} // namespace coppice::http
