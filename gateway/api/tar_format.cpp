// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/tar_format.hpp"

#include <algorithm>
#include <cstddef>

namespace coppice::api {

namespace {

constexpr size_t tar_block_bytes = 512;

/// Longer names and larger numbers need an extended header.
constexpr size_t max_tar_name_bytes = 100;
constexpr uint64_t max_tar_number = 077'777'777'777;

struct tar_fields {
  char type;
  std::string_view name;
  std::string_view target = {};
  uint64_t mode = 0644;
  uint64_t size = 0;
  uint64_t written_seconds = 0;
};

std::string tar_block(const tar_fields& x) {
  std::string out(tar_block_bytes, '\0');
  auto put_text = [&](size_t at, std::string_view text) {
    text.copy(out.data() + at, max_tar_name_bytes);
  };
  auto put_octal = [&](size_t at, size_t digits, uint64_t number) {
    for (; digits > 0; number /= 8)
      out[at + --digits] = static_cast<char>('0' + number % 8);
  };
  put_text(0, x.name);
  put_octal(100, 7, x.mode);
  put_octal(108, 7, 0); // The user.
  put_octal(116, 7, 0); // The group.
  put_octal(124, 11, x.size);
  put_octal(136, 11, std::min(x.written_seconds, max_tar_number));
  put_text(148, "        "); // The checksum counts as blanks.
  out[156] = x.type;
  put_text(157, x.target);
  put_text(257, "ustar");
  put_text(263, "00");
  uint64_t sum = 0;
  for (auto c : out)
    sum += static_cast<unsigned char>(c);
  put_octal(148, 6, sum);
  out[154] = '\0';
  return out;
}

/// Returns "LENGTH KEY=VALUE\n", where the length includes its own digits.
std::string pax_record(std::string_view key, std::string_view value) {
  auto rest = std::string{" "}.append(key).append("=").append(value) + '\n';
  auto length = rest.size();
  while (length != rest.size() + std::to_string(length).size())
    ++length;
  return std::to_string(length) + rest;
}

std::string pax_header(char type, const std::string& records) {
  return tar_block({.type = type, .name = "pax_header", .size = records.size()})
         + records + tar_padding(records.size());
}

} // namespace

uint64_t tar_size(const proto::FileEntry& x) {
  return x.kind() == proto::FileEntry::FILE ? x.size() : 0;
}

std::string tar_header(const proto::FileEntry& x) {
  auto size = tar_size(x);
  std::string records;
  if (x.path().size() > max_tar_name_bytes)
    records += pax_record("path", x.path());
  if (x.target().size() > max_tar_name_bytes)
    records += pax_record("linkpath", x.target());
  if (size > max_tar_number)
    records += pax_record("size", std::to_string(size));
  auto type = x.kind() == proto::FileEntry::FOLDER ? '5'
              : x.kind() == proto::FileEntry::LINK ? '2'
                                                   : '0';
  auto written_ns = static_cast<uint64_t>(std::max<int64_t>(x.written_ns(), 0));
  return (records.empty() ? "" : pax_header('x', records))
         + tar_block({.type = type,
                      .name = x.path(),
                      .target = x.target(),
                      .mode = x.mode() & 0777,
                      .size = size > max_tar_number ? 0 : size,
                      .written_seconds = written_ns / 1'000'000'000});
}

std::string tar_padding(uint64_t size) {
  return std::string(-size % tar_block_bytes, '\0');
}

std::string tar_comment(std::string_view text) {
  return pax_header('g', pax_record("comment", text));
}

std::string tar_end() {
  return std::string(2 * tar_block_bytes, '\0');
}

} // namespace coppice::api
