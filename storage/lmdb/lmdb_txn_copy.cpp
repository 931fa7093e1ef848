// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `lmdb_txn` that copies its rows to a new file.

#include "storage/lmdb/lmdb_env_impl.hpp"

#include <fcntl.h>

#include <cerrno>
#include <cstdlib>

namespace coppice {

namespace {

/// Number of bytes that a copy has in memory before it commits them.
constexpr size_t copy_commit_bytes = size_t{16} << 20;

/// A new LMDB file without a name. After a failure, it does nothing.
class row_appender {
public:
  row_appender(const std::filesystem::path& dir, size_t map_size,
               size_t tables) {
    auto folder = (dir / "tables.copy-XXXXXX").string();
    if (::mkdtemp(folder.data()) == nullptr) {
      code_ = errno;
      return;
    }
    MDB_env* env = nullptr;
    code_ = mdb_env_create(&env);
    env_.reset(env);
    attempt(mdb_env_set_mapsize, env, map_size);
    attempt(mdb_env_set_maxdbs, env, static_cast<MDB_dbi>(tables));
    attempt(mdb_env_open, env, folder.c_str(),
            unsigned{MDB_NOLOCK | MDB_NOSYNC}, 0600U);
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
    commit();
  }

  /// Commits, and sets *out* to a descriptor that outlasts this object.
  /// @returns LMDB's code for the first failure.
  int finish(unique_fd& out) {
    commit();
    auto fd = -1;
    attempt(mdb_env_get_fd, env_.get(), &fd);
    if (code_ != MDB_SUCCESS)
      return code_;
    out = unique_fd{::fcntl(fd, F_DUPFD_CLOEXEC, 0)};
    return out ? MDB_SUCCESS : errno;
  }

  void begin_table(const lmdb_table& x) {
    const unsigned flags
      = MDB_CREATE | (x.has_integer_keys ? MDB_INTEGERKEY : 0);
    attempt(mdb_dbi_open, txn_.get(), x.name.c_str(), flags, &table_);
  }

  /// Appends a row with *size* bytes, which the caller must fill in.
  /// @returns Null after a failure.
  char* append(std::string key, size_t size) {
    if (pending_bytes_ > copy_commit_bytes)
      commit();
    pending_bytes_ += key.size() + size;
    MDB_val place{key.size(), key.data()};
    MDB_val value{size, nullptr};
    attempt(mdb_put, txn_.get(), table_, &place, &value,
            unsigned{MDB_APPEND | MDB_RESERVE});
    return code_ == MDB_SUCCESS ? static_cast<char*>(value.mv_data) : nullptr;
  }

private:
  /// Commits what is pending, and begins the next transaction.
  void commit() {
    if (txn_ && code_ == MDB_SUCCESS)
      code_ = mdb_txn_commit(txn_.release());
    MDB_txn* next = nullptr;
    attempt(mdb_txn_begin, env_.get(), nullptr, 0U, &next);
    txn_.reset(next);
    pending_bytes_ = 0;
  }

  void attempt(auto* f, auto... arguments) {
    if (code_ == MDB_SUCCESS)
      code_ = f(arguments...);
  }

  std::unique_ptr<MDB_env, void (*)(MDB_env*)> env_{nullptr, mdb_env_close};
  lmdb_txn_ptr txn_;
  MDB_dbi table_ = 0;
  size_t pending_bytes_ = 0;
  int code_ = MDB_SUCCESS;
};

} // namespace

result<unique_fd> lmdb_txn::copy_rows(const std::filesystem::path& dir,
                                      const lmdb_rewriter& rewrite) const {
  MDB_envinfo info{};
  mdb_env_info(mdb_txn_env(txn_), &info);
  row_appender out{dir, 2 * info.me_mapsize, env_->tables.size()};
  for (MDB_dbi i = 0; i < env_->tables.size(); ++i) {
    auto& table = env_->tables[i];
    if (table.name.empty())
      continue;
    auto rows = cursor(i);
    if (!rows)
      return rows.as_failure();
    out.begin_table(table);
    auto row = rows.value().first();
    for (; row && row.value(); row = rows.value().next()) {
      auto other = rewrite(table, *row.value());
      auto [key, value] = *row.value();
      if (other)
        value = *other;
      auto has_checksum = mark_.covers(table, key);
      auto* place
        = out.append(std::string{key},
                     value.size() + (has_checksum ? row_checksum_bytes : 0));
      if (place == nullptr)
        break;
      if (has_checksum)
        row_checksum{table, key}.write(value, place);
      else
        value.copy(place, value.size());
    }
    if (!row)
      return row.as_failure();
  }
  unique_fd file;
  if (auto rc = out.finish(file); rc != MDB_SUCCESS)
    return lmdb_error(clarify_lmdb_code(rc, dir), "copy the database", dir);
  return file;
}

} // namespace coppice
