// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `lmdb_env` that gives existing rows their checksums.

#include "runtime/key_codec.hpp"
#include "storage/lmdb/lmdb_env_impl.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Bytes that one transaction converts; other writers wait meanwhile.
constexpr size_t converted_bytes = size_t{1} << 20;

/// Overhead counted for each row, in addition to its key and value.
constexpr size_t converted_row_bytes = 64;

/// Rows that are about to be written again.
struct converted_rows {
  struct row {
    MDB_dbi table;
    std::string key;
    std::string value;
  };

  /// Adds the rows of a table from *key* on.
  /// @returns The first key that did not fit into the batch, if any.
  result<std::optional<std::string>> add(const lmdb_txn& txn, MDB_dbi table,
                                         std::string_view key) {
    auto cursor = txn.cursor(table);
    if (!cursor)
      return cursor.as_failure();
    auto x = cursor.value().seek(key);
    for (; x && x.value(); x = cursor.value().next()) {
      auto [at, value] = *x.value();
      if (bytes >= converted_bytes)
        return std::optional{std::string{at}};
      bytes += converted_row_bytes + at.size() + value.size();
      rows.push_back({table, std::string{at}, std::string{value}});
    }
    if (!x)
      return x.as_failure();
    return std::optional<std::string>{};
  }

  std::vector<row> rows;
  size_t bytes = 0;
};

} // namespace

result<bool> lmdb_env::add_checksums() {
  auto is_due = false;
  auto check_mark = [&](const lmdb_txn& txn) -> result<> {
    is_due = txn.mark_.exists() && !txn.mark_.is_complete;
    return ok();
  };
  auto done = read(check_mark);
  if (done && is_due)
    done = write([&](lmdb_txn& txn) -> result<> {
      COPPICE_TRY(advance_mark(txn));
      return check_mark(txn);
    });
  if (!done)
    return done.as_failure();
  return is_due;
}

result<> lmdb_env::load_mark(lmdb_txn& txn) const {
  if (impl_->meta == 0 || impl_->options.checksums_from == 0)
    return ok();
  auto row = txn.get(impl_->meta, checksum_mark_row_key);
  if (row && !row.value())
    return ok();
  auto mark = row ? decode_checksum_mark(*row.value()) : std::nullopt;
  if (!mark)
    return damage().set_broken(
      file_is_damaged(impl_->file(), "its row 'checksums' is invalid"));
  txn.mark_ = std::move(*mark);
  return ok();
}

result<> lmdb_env::follow_format(lmdb_txn& txn) const {
  auto first = impl_->options.checksums_from;
  if (impl_->meta == 0 || first == 0)
    return ok();
  auto row = txn.get(impl_->meta, format_row_key);
  if (!row)
    return row.as_failure();
  auto bytes = row.value().value_or("");
  auto format = bytes.size() == sizeof(uint32_t)
                  ? read_big_endian<uint32_t>(bytes, 0)
                  : 0;
  if (txn.mark_.exists() ? format == txn.mark_.format : format < first)
    return ok();
  if (!txn.mark_.exists() && impl_->has_checksums)
    return damage().set_broken(
      file_is_damaged(impl_->file(), "its row 'checksums' is missing"));
  txn.mark_.format = format;
  return advance_mark(txn);
}

result<> lmdb_env::advance_mark(lmdb_txn& txn) const {
  auto& mark = txn.mark_;
  std::map<std::string, MDB_dbi> waiting;
  for (MDB_dbi i = 0; i < impl_->tables.size() && !mark.is_complete; ++i)
    if (auto& name = impl_->tables[i].name; !name.empty() && name >= mark.table)
      waiting.emplace(name, i);
  converted_rows batch;
  checksum_mark next{mark.format, true};
  for (auto i = waiting.begin(); i != waiting.end() && next.is_complete; ++i) {
    auto rest
      = batch.add(txn, i->second, i->first == mark.table ? mark.key : "");
    if (!rest)
      return rest.as_failure();
    if (rest.value())
      next = {mark.format, false, i->first, std::move(*rest.value())};
  }
  mark = std::move(next);
  for (auto& x : batch.rows)
    COPPICE_TRY(txn.put(x.table, x.key, x.value));
  return txn.put(impl_->meta, checksum_mark_row_key, encode(mark));
}

} // namespace coppice
