// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/wal_file.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr size_t wal_bytes = size_t{1} << 20;

/// Records share no block, so a torn write cannot harm an earlier one.
constexpr size_t wal_block_bytes = 4'096;

/// For larger records, writing the entries twice costs more than LMDB's second
/// sync.
constexpr size_t max_record_bytes = size_t{64} << 10;

/// Salt, size of the entries, and their checksum.
constexpr size_t record_head_bytes = 16;

/// Term, type, and size of the data.
constexpr size_t entry_head_bytes = 13;

constexpr std::string_view wal_magic = "COPPICE-WAL\r\n";

/// The magic, a salt, the end of its synced records, and a checksum.
constexpr size_t wal_header_bytes = wal_magic.size() + 16;

uint32_t crc_of(std::string_view x) {
  return static_cast<uint32_t>(
    ::crc32_z(0, reinterpret_cast<const Bytef*>(x.data()), x.size()));
}

std::string encode_header(uint64_t salt, size_t end) {
  std::string out{wal_magic};
  append_big_endian(out, salt, static_cast<uint32_t>(end));
  append_big_endian(out, crc_of(out));
  return out;
}

/// Returns the offset up to which the records with *salt* are known to be
/// synced; `nullopt` if the header is damaged.
std::optional<size_t> decode_header(std::string_view in, uint64_t salt) {
  if (in.size() < wal_header_bytes)
    return std::nullopt;
  auto its_salt = read_big_endian<uint64_t>(in, wal_magic.size());
  auto end = read_big_endian<uint32_t>(in, wal_magic.size() + 8);
  if (!in.starts_with(encode_header(its_salt, end)))
    return std::nullopt;
  return its_salt == salt ? end : 0;
}

size_t first_record_offset(bool has_header) {
  return has_header ? wal_block_bytes : 0;
}

size_t padded_record_bytes(size_t body) {
  return (record_head_bytes + body + wal_block_bytes - 1) / wal_block_bytes
         * wal_block_bytes;
}

std::string encode_record_head(uint64_t salt, std::string_view body) {
  std::string out;
  append_big_endian(out, salt, static_cast<uint32_t>(body.size()),
                    crc_of(body));
  return out;
}

/// @param size The size of the record with its padding.
std::string encode_record(uint64_t salt, std::span<const log_entry> xs,
                          size_t size) {
  std::string out;
  out.reserve(size);
  out.resize(record_head_bytes);
  for (auto& x : xs) {
    append_big_endian(out, x.term, static_cast<uint8_t>(x.type),
                      static_cast<uint32_t>(x.bytes().size()));
    out += x.bytes();
  }
  auto body = std::string_view{out}.substr(record_head_bytes);
  out.replace(0, record_head_bytes, encode_record_head(salt, body));
  out.resize(size);
  return out;
}

/// Returns the body of the record at the start of *blocks*, if it is intact.
std::optional<std::string_view> record_body(std::string_view blocks,
                                            uint64_t salt) {
  if (read_big_endian<uint64_t>(blocks, 0) != salt)
    return std::nullopt;
  auto body
    = blocks.substr(record_head_bytes, read_big_endian<uint32_t>(blocks, 8));
  if (!blocks.starts_with(encode_record_head(salt, body)))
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

/// Decodes all records with *salt*. Returns false if there is a gap between
/// them, or a record is missing that the header lists as synced.
bool decode_wal(std::string_view all, uint64_t salt, bool has_header,
                std::vector<log_entry>& out) {
  auto synced = has_header ? decode_header(all, salt) : 0;
  auto end = first_record_offset(has_header);
  for (auto at = end; at < all.size(); at += wal_block_bytes) {
    auto body = at < end ? std::nullopt : record_body(all.substr(at), salt);
    if (!body)
      continue;
    if (at != end || !decode_record(*body, out))
      return false;
    end += padded_record_bytes(body->size());
  }
  return synced && end >= *synced;
}

} // namespace

wal_file::wal_file(std::filesystem::path file, bool has_header)
  : path_(std::move(file)),
    fd_(::open(path_.c_str(), O_RDWR | O_CLOEXEC)),
    begin_(first_record_offset(has_header)) {
  // nop
}

result<wal_file> wal_file::create(const std::filesystem::path& file,
                                  bool has_header) {
  // Real zeros: a write into a hole would have to sync metadata, too.
  auto bytes = has_header ? encode_header(0, 0) : "";
  bytes.resize(wal_bytes);
  if (auto made = replace_file(file, bytes); !made)
    return made.as_failure();
  return open(file, 1, has_header);
}

result<std::vector<log_entry>> wal_file::read(const std::filesystem::path& file,
                                              uint64_t salt, bool has_header) {
  unique_fd fd{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (auto why = errno; !fd)
    return error{why == ENOENT ? ec::corrupt_store : ec::storage_failure,
                 "cannot open '" + file.string()
                   + "', which has the end of the log: " + std::strerror(why)};
  auto bytes = read_part(fd.get(), 0, wal_bytes, file);
  if (!bytes)
    return error{ec::corrupt_store, bytes.error().message};
  std::string_view all = bytes.value();
  std::vector<log_entry> out;
  if (all.size() != wal_bytes || !decode_wal(all, salt, has_header, out))
    return error{ec::corrupt_store,
                 "'" + file.string()
                   + "', which has the end of the log, is damaged"};
  return out;
}

result<wal_file> wal_file::open(const std::filesystem::path& file,
                                uint64_t salt, bool has_header) {
  auto entries = read(file, salt, has_header);
  if (!entries)
    return entries.as_failure();
  wal_file x{file, has_header};
  if (!x.fd_)
    return file_refusal(file, "cannot be opened", errno);
  // A process may have died between its write and its sync.
  if (auto synced = sync_file(x.fd_.get(), file); !synced)
    return synced.as_failure();
  x.entries_ = std::move(entries.value());
  // The kernel may have cached the file in large pages, and would write a whole
  // such page on each sync.
  ::posix_fadvise(x.fd_.get(), 0, 0, POSIX_FADV_DONTNEED);
  return x;
}

void wal_file::restart(uint64_t salt) {
  salt_ = salt;
  end_ = begin_;
  entries_.clear();
}

std::optional<error> wal_file::loss() const {
  struct stat x{};
  if (::fstat(fd_.get(), &x) != 0)
    return std::nullopt;
  auto header = read_part(fd_.get(), 0, wal_header_bytes, path_);
  if (x.st_nlink > 0 && static_cast<size_t>(x.st_size) == wal_bytes
      && (begin_ == 0 || (header && decode_header(header.value(), 0))))
    return std::nullopt;
  return error{ec::corrupt_store,
               "'" + path_.string() + "' was deleted or damaged"};
}

bool wal_file::append(std::span<const log_entry> xs) {
  size_t body = 0;
  for (auto& x : xs)
    body += entry_head_bytes + x.bytes().size();
  auto size = padded_record_bytes(body);
  if (!salt_ || size > max_record_bytes || end_ + size > wal_bytes
      || !write_all(fd_.get(), end_, encode_record(*salt_, xs, size), path_)
      || ::fdatasync(fd_.get()) != 0) {
    seal();
    return false;
  }
  end_ += size;
  // The header is written after the sync and becomes durable with the next one,
  // so it may lag behind the records but is never ahead of them.
  if (begin_ > 0)
    std::ignore = write_all(fd_.get(), 0, encode_header(*salt_, end_), path_);
  entries_.insert(entries_.end(), xs.begin(), xs.end());
  return true;
}

} // namespace coppice
