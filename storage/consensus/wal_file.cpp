// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/wal_file.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/os/files.hpp"

#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace coppice {

namespace {

constexpr size_t wal_bytes = size_t{1} << 20;

/// Records share no block, so a torn write cannot harm an earlier one.
constexpr size_t wal_block_bytes = 4'096;

/// Above this, writing the entries twice costs more than the second sync.
constexpr size_t max_record_bytes = size_t{64} << 10;

/// Salt, size of the entries, and their checksum.
constexpr size_t record_head_bytes = 16;

/// Term, type, and size of the data.
constexpr size_t entry_head_bytes = 13;

size_t record_bytes(size_t body) {
  return (record_head_bytes + body + wal_block_bytes - 1) / wal_block_bytes
         * wal_block_bytes;
}

std::string record_head(uint64_t salt, std::string_view body) {
  auto sum
    = ::crc32_z(0, reinterpret_cast<const Bytef*>(body.data()), body.size());
  std::string out;
  append_big_endian(out, salt, static_cast<uint32_t>(body.size()),
                    static_cast<uint32_t>(sum));
  return out;
}

std::string encode_record(uint64_t salt, std::span<const log_entry> xs) {
  std::string body;
  for (auto& x : xs) {
    append_big_endian(body, x.term, static_cast<uint8_t>(x.type),
                      static_cast<uint32_t>(x.bytes().size()));
    body += x.bytes();
  }
  auto out = record_head(salt, body) + body;
  out.resize(record_bytes(body.size()));
  return out;
}

/// Returns the body of the record at the start of *blocks*, if it is whole.
std::optional<std::string_view> record_body(std::string_view blocks,
                                            uint64_t salt) {
  if (read_big_endian<uint64_t>(blocks, 0) != salt)
    return std::nullopt;
  auto body
    = blocks.substr(record_head_bytes, read_big_endian<uint32_t>(blocks, 8));
  if (!blocks.starts_with(record_head(salt, body)))
    return std::nullopt;
  return body;
}

bool decode_record(std::string_view body, std::vector<log_entry>& out) {
  while (body.size() >= entry_head_bytes) {
    auto type = read_big_endian<uint8_t>(body, 8);
    auto size = read_big_endian<uint32_t>(body, 9);
    auto data = body.substr(entry_head_bytes, size);
    if (!is_entry_type(type) || data.size() != size)
      return false;
    out.push_back(make_log_entry(read_big_endian<uint64_t>(body, 0),
                                 static_cast<entry_type>(type),
                                 std::string{data}));
    body.remove_prefix(entry_head_bytes + size);
  }
  return body.empty();
}

/// Returns false if a record is missing before the last one.
bool decode_wal(std::string_view all, uint64_t salt,
                std::vector<log_entry>& out) {
  size_t end = 0;
  for (size_t at = 0; at < all.size(); at += wal_block_bytes) {
    auto body = at < end ? std::nullopt : record_body(all.substr(at), salt);
    if (!body)
      continue;
    if (at != end || !decode_record(*body, out))
      return false;
    end += record_bytes(body->size());
  }
  return true;
}

} // namespace

wal_file::wal_file(std::filesystem::path file)
  : path_(std::move(file)),
    fd_(::open(path_.c_str(), O_RDWR | O_CLOEXEC)) {
  // nop
}

result<wal_file> wal_file::create(const std::filesystem::path& file) {
  // Real zeros: a write into a hole would have to sync metadata, too.
  if (auto made = replace_file(file, std::string(wal_bytes, '\0')); !made)
    return made.as_failure();
  return open(file, 1);
}

result<wal_file> wal_file::open(const std::filesystem::path& file,
                                uint64_t salt) {
  wal_file x{file};
  if (auto why = errno; !x.fd_)
    return error{why == ENOENT ? ec::corrupt_store : ec::storage_failure,
                 "cannot open '" + file.string()
                   + "', which has the end of the log: " + std::strerror(why)};
  // A process may have died between its write and its sync.
  if (auto synced = sync_file(x.fd_.get(), file); !synced)
    return synced.as_failure();
  auto bytes = read_part(x.fd_.get(), 0, wal_bytes, file);
  if (!bytes)
    return bytes.as_failure();
  if (bytes.value().size() != wal_bytes
      || !decode_wal(bytes.value(), salt, x.entries_))
    return error{ec::corrupt_store,
                 "'" + file.string()
                   + "', which has the end of the log, is damaged"};
  // The kernel may have cached it in large pieces, and would sync each whole.
  ::posix_fadvise(x.fd_.get(), 0, 0, POSIX_FADV_DONTNEED);
  return x;
}

void wal_file::restart(uint64_t salt) {
  salt_ = salt;
  end_ = 0;
  entries_.clear();
}

bool wal_file::append(std::span<const log_entry> xs) {
  size_t body = 0;
  for (auto& x : xs)
    body += entry_head_bytes + x.bytes().size();
  auto size = record_bytes(body);
  if (!salt_ || size > max_record_bytes || end_ + size > wal_bytes
      || !write_all(fd_.get(), end_, encode_record(*salt_, xs), path_)
      || ::fdatasync(fd_.get()) != 0) {
    seal();
    return false;
  }
  end_ += size;
  entries_.insert(entries_.end(), xs.begin(), xs.end());
  return true;
}

} // namespace coppice
