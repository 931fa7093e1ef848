// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/lmdb_log_store.hpp"

#include "runtime/key_codec.hpp"

#include <algorithm>
#include <cstring>
#include <random>
#include <string>
#include <utility>

namespace coppice {

namespace {

// Formats of a log, which begins with 1. Add one whenever a key or a value
// changes.
constexpr uint32_t log_with_wal = 2;
constexpr uint32_t log_with_checksums = 3;
constexpr uint32_t log_format = log_with_checksums;

constexpr auto wal_name = "wal";

constexpr auto salt_key = std::string_view{"salt"};

constexpr auto state_key = std::string_view{"state"};

constexpr auto base_key = std::string_view{"base"};

// Size of the term and type at the start of a row.
constexpr size_t header_size = 9;

/// Returns an index as a key: LMDB compares native integers fastest.
std::string_view as_key(const uint64_t& index) {
  static_assert(sizeof(size_t) == sizeof(uint64_t));
  return {reinterpret_cast<const char*>(&index), sizeof(index)};
}

uint64_t from_key(std::string_view key) {
  uint64_t index = 0;
  std::memcpy(&index, key.data(), std::min(key.size(), sizeof(index)));
  return index;
}

std::string encode(const hard_state& x) {
  std::string out;
  append_big_endian(out, x.term);
  append_big_endian(out, x.voted_for);
  return out;
}

result<hard_state> decode_state(std::string_view in) {
  if (in.size() != 16)
    return error{ec::corrupt_store, "the hard state of the log is damaged"};
  return hard_state{read_big_endian<uint64_t>(in, 0),
                    read_big_endian<uint64_t>(in, 8)};
}

error damaged(uint64_t index) {
  return {ec::corrupt_store,
          "entry " + std::to_string(index) + " of the log is damaged or gone"};
}

result<log_head> decode_head(uint64_t index, std::string_view row) {
  if (row.size() < header_size)
    return damaged(index);
  auto type = static_cast<uint8_t>(row[8]);
  if (!is_entry_type(type))
    return error{ec::corrupt_store,
                 "entry " + std::to_string(index)
                   + " of the log was written by a newer version of Coppice"};
  return log_head{read_big_endian<uint64_t>(row, 0),
                  static_cast<entry_type>(type),
                  static_cast<uint32_t>(row.size() - header_size)};
}

/// Reads the contents of *meta* into *out*.
result<> load_meta(const lmdb_txn& txn, MDB_dbi meta, log_image& out) {
  auto state = txn.get(meta, state_key);
  if (!state)
    return state.as_failure();
  if (state.value()) {
    auto x = decode_state(*state.value());
    if (!x)
      return x.as_failure();
    out.state = x.value();
  }
  auto base = txn.get(meta, base_key);
  if (!base)
    return base.as_failure();
  if (base.value()) {
    auto x = decode_log_base(*base.value());
    if (!x)
      return error{ec::corrupt_store, "the base of the log is damaged"};
    out.base = std::move(*x);
  }
  return ok();
}

/// Reads the heads of all entries into *out*.
result<> load_heads(const lmdb_txn& txn, MDB_dbi log, log_image& out) {
  auto rows = txn.cursor(log);
  if (!rows)
    return rows.as_failure();
  for (;;) {
    auto row = rows.value().next();
    if (!row)
      return row.as_failure();
    if (!row.value())
      return ok();
    auto [key, value] = *row.value();
    auto index = out.last_index() + 1;
    if (from_key(key) != index)
      return damaged(index);
    auto head = decode_head(index, value);
    if (!head)
      return head.as_failure();
    out.heads.push_back(head.value());
    if (head.value().type == entry_type::configuration)
      out.configurations.push_back(
        {index, std::string{value.substr(header_size)}});
  }
}

/// Returns whether *x* may go to the write-ahead file.
bool only_appends(const log_write& x) {
  return !x.state && !x.reset && x.truncate_from == 0 && !x.trim
         && std::ranges::none_of(x.entries, [](auto& y) {
              return y.type == entry_type::configuration;
            });
}

bool only_sets_state(const log_write& x) {
  return x.state && !x.reset && x.truncate_from == 0 && !x.trim
         && x.entries.empty();
}

/// Random, so that no user's data in the file can pass for a record; never 0.
uint64_t draw_salt() {
  static thread_local std::random_device source;
  return std::uniform_int_distribution<uint64_t>{1}(source);
}

} // namespace

result<log_findings> check_log(const std::filesystem::path& dir) {
  auto found = check_folder(dir, log_with_checksums);
  if (!found)
    return found.as_failure();
  log_findings out{std::move(found.value())};
  auto& [file, damage, base] = out;
  if (file.format > log_format)
    return newer_format(dir, file.format, log_format);
  damage = file.damage();
  if (damage)
    return out;
  if (auto row = file.meta.find(base_key); row != file.meta.end())
    base = decode_log_base(row->second).value_or(log_base{});
  if (auto salt = file.meta.find(salt_key);
      salt != file.meta.end() && salt->second.size() == sizeof(uint64_t)) {
    auto entries = wal_file::read(dir / wal_name,
                                  read_big_endian<uint64_t>(salt->second, 0),
                                  file.format >= log_with_checksums);
    if (!entries && entries.error().code != ec::corrupt_store)
      return entries.as_failure();
    if (!entries)
      damage = entries.error();
  }
  return out;
}

// -- constructors, destructors, and assignment operators ----------------------

lmdb_log_store::lmdb_log_store(lmdb_env env, MDB_dbi log)
  : env_(std::move(env)),
    log_(log) {
  // nop
}

result<std::unique_ptr<lmdb_log_store>>
lmdb_log_store::open(const std::filesystem::path& dir, size_t map_size_bytes) {
  lmdb_options options;
  options.map_size_bytes = map_size_bytes;
  options.max_dbs = 4;
  options.max_readers = 8;
  options.format = log_format;
  options.new_format = 1;
  options.checksums_from = log_with_checksums;
  auto env = lmdb_env::open(dir, options);
  if (!env)
    return env.as_failure();
  auto log = env.value().open_table("log", MDB_INTEGERKEY);
  if (!log)
    return log.as_failure();
  std::unique_ptr<lmdb_log_store> result{
    new lmdb_log_store{std::move(env.value()), log.value()}};
  if (auto opened = result->open_wal(); !opened)
    return opened.as_failure();
  if (auto image = result->load(); !image)
    return image.as_failure();
  return result;
}

// -- modifiers ----------------------------------------------------------------

result<> lmdb_log_store::open_wal() {
  return env_.read([&](const lmdb_txn& txn) -> result<> {
    auto format = txn.get(env_.meta(), format_row_key);
    if (format && format.value())
      format_ = read_big_endian<uint32_t>(*format.value(), 0);
    auto found = format ? txn.get(env_.meta(), salt_key) : format;
    if (!found)
      return found.as_failure();
    auto& salt = found.value();
    if (!salt)
      return ok();
    if (salt->size() != sizeof(uint64_t))
      return error{ec::corrupt_store, "the salt of the log is damaged"};
    auto opened = wal_file::open(env_.dir() / wal_name,
                                 read_big_endian<uint64_t>(*salt, 0),
                                 format_ >= log_with_checksums);
    if (!opened)
      return opened.as_failure();
    wal_ = std::move(opened.value());
    return ok();
  });
}

result<> lmdb_log_store::use_wal() {
  return wal_ ? ok() : renew_wal(std::max(format_, log_with_wal));
}

result<> lmdb_log_store::use_checksums() {
  if (format_ >= log_with_checksums)
    return ok();
  // Once it is empty, the old file and the new one mean the same in either
  // format.
  auto done = settle();
  if (done)
    done = renew_wal(log_with_checksums);
  return done ? commit({}) : done;
}

result<> lmdb_log_store::renew_wal(uint32_t format) {
  // It may be replaced even if this fails. Without it, all goes to LMDB.
  wal_.reset();
  auto made
    = wal_file::create(env_.dir() / wal_name, format >= log_with_checksums);
  if (!made)
    return made.as_failure();
  wal_ = std::move(made.value());
  format_ = format;
  return ok();
}

result<> lmdb_log_store::settle() {
  return wal_ ? commit({}) : ok();
}

result<> lmdb_log_store::write(const log_write& x) {
  // A start begins a term, also where the disk has no room for the entries of
  // the write-ahead file.
  if (only_sets_state(x))
    return env_.write([&](lmdb_txn& txn) { return put_meta(txn, x); });
  if (!wal_ || !only_appends(x) || x.first != last_ + 1
      || !wal_->append(x.entries))
    return commit(x);
  last_ += x.entries.size();
  return ok();
}

result<> lmdb_log_store::commit(const log_write& x) {
  // After a failure, it is not certain which salt is on the disk.
  if (wal_)
    wal_->seal();
  auto salt = draw_salt();
  extent after;
  COPPICE_TRY(env_.write([&](lmdb_txn& txn) -> result<> {
    COPPICE_TRY(absorb_wal(txn, salt));
    auto done = carry_out(txn, x);
    if (!done)
      return done.as_failure();
    after = done.value();
    return ok();
  }));
  base_ = after.base;
  last_ = after.last;
  if (wal_)
    wal_->restart(salt);
  return ok();
}

result<> lmdb_log_store::absorb_wal(lmdb_txn& txn, uint64_t next_salt) const {
  if (!wal_)
    return ok();
  auto put = [&](std::string_view key, auto number) {
    std::string value;
    append_big_endian(value, number);
    return txn.put(env_.meta(), key, value);
  };
  auto done = append(txn, last_ + 1 - in_wal().size(), in_wal());
  if (done)
    done = put(salt_key, next_salt);
  return done ? put(format_row_key, format_) : done;
}

result<lmdb_log_store::extent>
lmdb_log_store::carry_out(lmdb_txn& txn, const log_write& x) const {
  auto at = extent{base_, last_};
  auto done = put_meta(txn, x);
  if (done && x.reset) {
    done = txn.clear(log_);
    at.base = at.last = x.reset->position.index;
  }
  if (done && x.truncate_from != 0) {
    done = erase(txn, x.truncate_from, at.last);
    at.last = std::min(at.last, x.truncate_from - 1);
  }
  if (done && !x.entries.empty()) {
    if (x.first != at.last + 1)
      return error{ec::invalid_argument,
                   "entry " + std::to_string(x.first)
                     + " does not follow the log, which ends at "
                     + std::to_string(at.last)};
    done = append(txn, x.first, x.entries);
    at.last += x.entries.size();
  }
  if (done && x.trim) {
    auto to = x.trim->position.index;
    done = erase(txn, at.base + 1, std::min(to, at.last));
    at = {to, std::max(to, at.last)};
  }
  if (!done)
    return done.as_failure();
  return at;
}

result<> lmdb_log_store::put_meta(lmdb_txn& txn, const log_write& x) const {
  if (x.state)
    COPPICE_TRY(txn.put(env_.meta(), state_key, encode(*x.state)));
  auto& base = x.trim ? x.trim : x.reset;
  if (base)
    return txn.put(env_.meta(), base_key, encode(*base));
  return ok();
}

result<> lmdb_log_store::erase(lmdb_txn& txn, uint64_t from,
                               uint64_t to) const {
  for (auto index = from; index <= to; ++index)
    if (auto erased = txn.erase(log_, as_key(index)); !erased)
      return erased.as_failure();
  return ok();
}

result<> lmdb_log_store::append(lmdb_txn& txn, uint64_t first,
                                std::span<const log_entry> xs) const {
  auto index = first;
  std::string row;
  for (auto& x : xs) {
    row.clear();
    append_big_endian(row, x.term);
    row.push_back(static_cast<char>(x.type));
    row += x.bytes();
    COPPICE_TRY(txn.put(log_, as_key(index), row, MDB_APPEND));
    ++index;
  }
  return ok();
}

// -- properties ---------------------------------------------------------------

std::optional<error> lmdb_log_store::damage() const {
  auto& found = env_.damage();
  if (auto rows = found.rows(); !rows.empty())
    return file_is_damaged(env_.dir() / lmdb_file_name, *rows.begin());
  return found.broken();
}

std::optional<error> lmdb_log_store::loss() const {
  auto why = env_.deletion();
  return why || !wal_ ? why : wal_->loss();
}

result<log_image> lmdb_log_store::load() {
  log_image image;
  auto done = env_.read([&](const lmdb_txn& txn) -> result<> {
    COPPICE_TRY(load_meta(txn, env_.meta(), image));
    return load_heads(txn, log_, image);
  });
  if (!done)
    return done.as_failure();
  for (auto& x : in_wal())
    image.heads.push_back(
      {x.term, x.type, static_cast<uint32_t>(x.bytes().size())});
  base_ = image.base.position.index;
  last_ = image.last_index();
  return image;
}

result<log_entry> lmdb_log_store::read_one(const lmdb_txn& txn,
                                           uint64_t index) const {
  if (index <= last_ && last_ - index < in_wal().size())
    return in_wal()[in_wal().size() - 1 - (last_ - index)];
  auto found = txn.get(log_, as_key(index));
  if (!found)
    return found.as_failure();
  auto row = found.value().value_or("");
  auto head = decode_head(index, row);
  if (!head)
    return head.as_failure();
  auto [term, type, size] = head.value();
  if (size == 0)
    return log_entry{term, type, {}};
  return make_log_entry(term, type, std::string{row.substr(header_size)});
}

result<std::vector<log_entry>> lmdb_log_store::read(uint64_t from, uint64_t to,
                                                    size_t max_bytes) {
  std::vector<log_entry> result;
  auto done = env_.read([&](const lmdb_txn& txn) -> coppice::result<> {
    size_t bytes = 0;
    for (auto index = from; index < to; ++index) {
      auto entry = read_one(txn, index);
      if (!entry)
        return entry.as_failure();
      bytes += entry.value().bytes().size();
      if (index > from && bytes > max_bytes)
        break;
      result.push_back(std::move(entry.value()));
    }
    return ok();
  });
  if (!done)
    return done.as_failure();
  return result;
}

} // namespace coppice
