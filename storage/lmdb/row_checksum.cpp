// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/row_checksum.hpp"

#include "runtime/key_codec.hpp"

#include <lmdb.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <cstring>

namespace coppice {

namespace {

uint64_t hash_bytes(std::string_view x, uint64_t seed) noexcept {
  return XXH3_64bits_withSeed(x.data(), x.size(), seed);
}

/// In the byte order of the machine, like LMDB's own numbers.
template <class T>
T load_checksum(const char* in) noexcept {
  T x;
  std::memcpy(&x, in, sizeof(x));
  return x;
}

} // namespace

lmdb_table::lmdb_table(std::string_view its_name, unsigned flags)
  : name(its_name),
    seed(hash_bytes(its_name, 0)),
    has_integer_keys((flags & MDB_INTEGERKEY) != 0),
    is_meta(its_name == meta_table_name) {
  // nop
}

bool lmdb_table::is_before(std::string_view x,
                           std::string_view y) const noexcept {
  if (has_integer_keys && x.size() == sizeof(uint64_t) && y.size() == x.size())
    return load_checksum<uint64_t>(x.data())
           < load_checksum<uint64_t>(y.data());
  return x < y;
}

row_checksum::row_checksum(const lmdb_table& table,
                           std::string_view key) noexcept
  : key_hash_(hash_bytes(key, table.seed)) {
  // nop
}

void row_checksum::write(std::string_view value, char* out) const noexcept {
  auto of_key = static_cast<uint16_t>(key_hash_);
  auto of_value = static_cast<uint32_t>(hash_bytes(value, key_hash_));
  std::memcpy(out, &of_key, sizeof(of_key));
  std::memcpy(out + sizeof(of_key), &of_value, sizeof(of_value));
  value.copy(out + row_checksum_bytes, value.size());
}

bool row_checksum::matches_key(std::string_view stored) const noexcept {
  return stored.size() >= row_checksum_bytes
         && load_checksum<uint16_t>(stored.data())
              == static_cast<uint16_t>(key_hash_);
}

bool row_checksum::matches_value(std::string_view stored) const noexcept {
  return load_checksum<uint32_t>(stored.data() + sizeof(uint16_t))
         == static_cast<uint32_t>(
           hash_bytes(stored.substr(row_checksum_bytes), key_hash_));
}

std::string encode(const checksum_mark& x) {
  std::string out;
  append_big_endian(out, x.format);
  return x.is_complete ? out : out + x.table + '\0' + x.key;
}

std::optional<checksum_mark> decode_checksum_mark(std::string_view in) {
  if (in.size() < sizeof(uint32_t))
    return std::nullopt;
  auto format = read_big_endian<uint32_t>(in, 0);
  in.remove_prefix(sizeof(format));
  if (in.empty())
    return checksum_mark{format, true};
  auto end = in.find('\0');
  if (end == in.npos)
    return std::nullopt;
  return checksum_mark{format, false, std::string{in.substr(0, end)},
                       std::string{in.substr(end + 1)}};
}

} // namespace coppice
