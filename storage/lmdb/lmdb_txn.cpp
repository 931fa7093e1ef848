// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/lmdb_txn.hpp"

#include <cerrno>
#include <string>

namespace coppice {

namespace {

MDB_val to_val(std::string_view x) {
  // LMDB's type is not const-correct; it does not write through the pointer.
  return {x.size(), const_cast<char*>(x.data())};
}

std::string_view to_view(const MDB_val& x) {
  return {static_cast<const char*>(x.mv_data), x.mv_size};
}

ec classify(int rc) {
  switch (rc) {
    case MDB_BAD_VALSIZE:
      return ec::invalid_argument;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE:
      return ec::corrupt_store;
    case MDB_READERS_FULL:
      return ec::overloaded;
    case MDB_PANIC: // LMDB accepts no more writes: retrying is useless.
      return ec::system_failure;
    default:
      return ec::storage_failure;
  }
}

std::string describe(int rc) {
  switch (rc) {
    case ENOSPC:
    case EDQUOT:
      return "no space left on the disk: free some space, and it will be "
             "retried";
    case EIO:
      return "the disk reported an input/output error";
    case MDB_PANIC:
      return "an earlier write failed half-way: the node must restart";
    case MDB_BAD_VALSIZE:
      return "a key or a value has an invalid size";
    default:
      return mdb_strerror(rc);
  }
}

} // namespace

error lmdb_error(int rc, std::string_view attempt,
                 const std::filesystem::path& dir) {
  return {classify(rc), "cannot " + std::string{attempt} + " in '"
                          + dir.string() + "': " + describe(rc)};
}

template <class Put>
result<> lmdb_txn::write_row(const lmdb_table& table, lmdb_row row, Put put) {
  auto key = to_val(row.first);
  auto value = to_val(row.second);
  auto has_checksum = mark_.covers(table, row.first);
  value.mv_size += has_checksum ? row_checksum_bytes : 0;
  if (auto rc = put(&key, &value, has_checksum ? unsigned{MDB_RESERVE} : 0u);
      rc != MDB_SUCCESS)
    return fail(rc, "write a row");
  if (has_checksum)
    row_checksum{table, row.first}.write(row.second,
                                         static_cast<char*>(value.mv_data));
  return ok();
}

// -- lmdb_cursor --------------------------------------------------------------

result<std::optional<lmdb_row>> lmdb_cursor::go(MDB_cursor_op op,
                                                std::string_view at) {
  auto key = to_val(at);
  MDB_val value{};
  checksum_.reset();
  auto rc = mdb_cursor_get(cursor_.get(), &key, &value, op);
  if (rc == MDB_NOTFOUND)
    return std::optional<lmdb_row>{};
  if (rc != MDB_SUCCESS)
    return txn_->fail(rc, "read rows");
  stored_ = {to_view(key), to_view(value)};
  if (!txn_->mark_.covers(*table_, stored_.first))
    return std::optional{stored_};
  if (!checksum_.emplace(*table_, stored_.first).matches_key(stored_.second))
    return txn_->bad_key(*table_);
  return std::optional{
    lmdb_row{stored_.first, stored_.second.substr(row_checksum_bytes)}};
}

result<std::optional<lmdb_row>> lmdb_cursor::find(std::string_view key) {
  auto found = go(MDB_SET_RANGE, key);
  if (!found || !txn_->mark_.exists()
      || (found.value() && found.value()->first == key))
    return found;
  auto before = COPPICE_TRY(check_gap(key, found.value()));
  if (!found.value()) {
    checksum_.reset();
    return found;
  }
  return go(before ? MDB_NEXT : MDB_FIRST, {});
}

result<std::optional<lmdb_row>>
lmdb_cursor::check_gap(std::string_view key,
                       const std::optional<lmdb_row>& after) {
  // A search that a damaged key has misled ends beside that key, or between two
  // rows that do not enclose *key*.
  auto before = go(after ? MDB_PREV : MDB_LAST, {});
  if (!before)
    return before;
  if ((before.value() && !table_->is_before(before.value()->first, key))
      || (after && table_->is_before(after->first, key)))
    return txn_->bad_key(*table_);
  gap_ = {before.value().value_or(lmdb_row{}).first,
          after.value_or(lmdb_row{}).first};
  return before;
}

result<std::optional<std::string_view>> lmdb_cursor::get(std::string_view key) {
  // Rows are often read in order, and a step costs less than a search.
  auto is_at_row = checksum_.has_value();
  auto found = go(is_at_row ? MDB_NEXT : MDB_SET_RANGE, key);
  if (is_at_row && found && (!found.value() || found.value()->first != key))
    found = go(MDB_SET_RANGE, key);
  if (!found)
    return found.as_failure();
  if (auto& row = found.value(); row && row->first == key) {
    if (auto okay = check_value(); !okay)
      return okay.as_failure();
    return std::optional{row->second};
  }
  if (txn_->mark_.exists())
    if (auto before = check_gap(key, found.value()); !before)
      return before.as_failure();
  return std::optional<std::string_view>{};
}

result<std::optional<lmdb_row>>
lmdb_cursor::checked(result<std::optional<lmdb_row>> x) {
  if (x && !defers_checks_)
    if (auto okay = check_value(); !okay)
      return okay.as_failure();
  return x;
}

result<> lmdb_cursor::check_value() const {
  if (checksum_ && !checksum_->matches_value(stored_.second))
    return txn_->bad_value(*table_, stored_.first);
  return ok();
}

result<std::optional<lmdb_row>> lmdb_cursor::seek(std::string_view key) {
  // LMDB accepts no empty key, which would sort before all others.
  return key.empty() ? first() : checked(find(key));
}

result<std::optional<lmdb_row>> lmdb_cursor::first() {
  return checked(go(MDB_FIRST, {}));
}

result<std::optional<lmdb_row>> lmdb_cursor::last() {
  return checked(go(MDB_LAST, {}));
}

result<std::optional<lmdb_row>> lmdb_cursor::next() {
  return checked(go(MDB_NEXT, {}));
}

result<std::optional<lmdb_row>> lmdb_cursor::previous() {
  return checked(go(MDB_PREV, {}));
}

result<> lmdb_cursor::put(std::string_view key, std::string_view value,
                          unsigned flags) {
  return txn_->write_row(
    *table_, {key, value}, [&](MDB_val* k, MDB_val* v, unsigned more) {
      return mdb_cursor_put(cursor_.get(), k, v, flags | more);
    });
}

result<bool> lmdb_cursor::erase(std::string_view at) {
  auto key = to_val(at);
  MDB_val value{};
  auto rc = mdb_cursor_get(cursor_.get(), &key, &value, MDB_SET);
  if (rc == MDB_NOTFOUND)
    return false;
  if (rc == MDB_SUCCESS)
    rc = mdb_cursor_del(cursor_.get(), 0);
  if (rc != MDB_SUCCESS)
    return txn_->fail(rc, "erase a row");
  return true;
}

// -- lmdb_txn -----------------------------------------------------------------

result<> lmdb_txn::put(MDB_dbi table, std::string_view key,
                       std::string_view value, unsigned flags) {
  return write_row(env_->tables[table], {key, value},
                   [&](MDB_val* k, MDB_val* v, unsigned more) {
                     return mdb_put(txn_, table, k, v, flags | more);
                   });
}

result<bool> lmdb_txn::erase(MDB_dbi table, std::string_view key) {
  auto k = to_val(key);
  auto rc = mdb_del(txn_, table, &k, nullptr);
  if (rc == MDB_NOTFOUND)
    return false;
  if (rc != MDB_SUCCESS)
    return fail(rc, "erase a row");
  return true;
}

result<> lmdb_txn::clear(MDB_dbi table) {
  if (auto rc = mdb_drop(txn_, table, 0); rc != MDB_SUCCESS)
    return fail(rc, "clear a table");
  return ok();
}

result<MDB_dbi> lmdb_txn::open_table(const std::string& name, unsigned flags) {
  MDB_dbi dbi = 0;
  auto rc = mdb_dbi_open(txn_, name.c_str(), flags | MDB_CREATE, &dbi);
  if (rc != MDB_SUCCESS)
    return fail(rc, "open the table '" + name + "'");
  if (auto& known = env_->tables.at(dbi); known.name != name)
    known = {name, flags};
  return dbi;
}

result<std::optional<std::string_view>>
lmdb_txn::get(MDB_dbi table, std::string_view key) const {
  auto rows = cursor(table);
  return rows ? rows.value().get(key) : rows.as_failure();
}

result<lmdb_cursor> lmdb_txn::cursor(MDB_dbi table) const {
  MDB_cursor* x = nullptr;
  if (auto rc = mdb_cursor_open(txn_, table, &x); rc != MDB_SUCCESS)
    return fail(rc, "open a cursor");
  // A cursor can write only if its transaction can.
  return lmdb_cursor{x, const_cast<lmdb_txn*>(this), env_->tables[table]};
}

result<size_t> lmdb_txn::size(MDB_dbi table) const {
  MDB_stat stat{};
  if (auto rc = mdb_stat(txn_, table, &stat); rc != MDB_SUCCESS)
    return fail(rc, "count rows");
  return stat.ms_entries;
}

error lmdb_txn::fail(int rc, std::string_view attempt) const {
  if (failure_ == MDB_SUCCESS)
    failure_ = rc;
  if (classify(rc) == ec::corrupt_store)
    return env_->damage.set_broken(
      file_is_damaged(env_->file(), "a page is invalid"));
  return lmdb_error(rc, attempt, env_->dir);
}

error lmdb_txn::bad_key(const lmdb_table& table) const {
  return env_->damage.set_broken(
    file_is_damaged(env_->file(), "a key of the table '" + table.name
                                    + "' has a wrong checksum or place"));
}

error lmdb_txn::bad_value(const lmdb_table& table, std::string_view key) const {
  return env_->damage.add(env_->file(), {table.name, std::string{key}});
}

} // namespace coppice
