// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of `lmdb_env` that checks its file, and replaces it by a compact
// one.

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "storage/lmdb/lmdb_env_impl.hpp"
#include "storage/lmdb/lmdb_pages.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

struct stat stat_of_file(int fd) {
  struct stat out{};
  out.st_nlink = 1;
  ::fstat(fd, &out);
  return out;
}

uint64_t size_of_file(int fd) {
  return static_cast<uint64_t>(stat_of_file(fd).st_size);
}

/// Removes a file when it goes out of scope.
struct scoped_file_remover {
  ~scoped_file_remover() {
    ::unlink(name.c_str());
  }

  std::filesystem::path name;
};

} // namespace

// -- checks -------------------------------------------------------------------

result<file_findings> lmdb_env::inspect(const check_step& step) {
  auto& self = *impl_;
  // Grow the map first: it cannot grow during a long check, so a writer that
  // needed more space would have to wait.
  if (step.bytes_per_table > quick_check_bytes)
    std::ignore = self.grow_ahead();
  auto guard = self.map_lock.shared();
  // The read transaction keeps LMDB from reusing any page of this snapshot or a
  // later one.
  auto reader = self.take_reader();
  if (!reader)
    return reader.as_failure();
  std::unique_lock commits{self.commit_lock};
  auto file = file_within(self.fd, 0, size_of_file(self.fd), self.file(),
                          self.options.checksums_from);
  auto heads = file.read(0, 2 * lmdb_pages::max_page_bytes);
  commits.unlock();
  file.read = [&heads, read = file.read](uint64_t at, size_t bytes) {
    return at == 0 ? heads : read(at, bytes);
  };
  auto out = check_file(file, step);
  self.give_back(std::move(reader.value()));
  if (out.broken)
    return self.damage.set_broken(*out.broken);
  for (auto& x : out.bad_rows)
    self.damage.add(out.file, x);
  return out;
}

result<check_position> lmdb_env::check(const check_step& step) {
  auto found = inspect(step);
  if (!found)
    return found.as_failure();
  return std::move(found.value().rest);
}

std::optional<error> lmdb_env::deletion() const {
  auto guard = impl_->map_lock.shared();
  if (stat_of_file(impl_->fd).st_nlink > 0)
    return std::nullopt;
  return error{ec::corrupt_store,
               "'" + impl_->file().string() + "' was deleted"};
}

// -- compaction ---------------------------------------------------------------

bool lmdb_env::is_sparse() const {
  auto& self = *impl_;
  auto out = false;
  std::ignore = read([&](const lmdb_txn& txn) -> result<> {
    uint64_t used = 0;
    for (MDB_dbi i = 0; i < self.tables.size(); ++i)
      if (MDB_stat x{}; !self.tables[i].name.empty()
                        && mdb_stat(txn.txn_, i, &x) == MDB_SUCCESS)
        used += (x.ms_branch_pages + x.ms_leaf_pages + x.ms_overflow_pages)
                * x.ms_psize;
    auto size = size_of_file(self.fd);
    std::error_code err;
    out = size >= self.options.compact_from_bytes && used <= size / 4
          && std::filesystem::space(self.dir, err).available / 2 > used && !err;
    return ok();
  });
  return out;
}

result<bool> lmdb_env::compact() {
  auto& self = *impl_;
  size_t last_commit = 0;
  auto done = read([&](const lmdb_txn& txn) -> result<> {
    last_commit = mdb_txn_id(txn.txn_);
    return ok();
  });
  if (!done)
    return done.as_failure();
  scoped_file_remover copy{self.dir / lmdb_copy_name};
  unique_fd fd{
    ::open(copy.name.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  done = fd ? copy_to(fd.get())
            : file_refusal(copy.name, "cannot be created", errno);
  if (done)
    done = sync_file(fd.get(), copy.name);
  if (!done)
    return done.as_failure();
  // Freeing the old file's blocks is slow, so keep it open until the lock is
  // released.
  unique_fd old{::open(self.file().c_str(), O_RDONLY | O_CLOEXEC)};
  // A copy for a backup may have the lock for minutes.
  auto guard = self.map_lock.alone_if_soon();
  if (!guard || self.refusal() || self.info().me_last_txnid != last_commit)
    return false;
  if (::rename(copy.name.c_str(), self.file().c_str()) != 0)
    return file_refusal(copy.name, "cannot be renamed", errno);
  // Both files have the same rows, until the next commit.
  done = sync_folder(self.dir);
  if (done)
    done = self.reopen();
  if (done)
    return true;
  self.lost = error{ec::system_failure, done.error().message};
  return *self.lost;
}

result<> lmdb_env::impl::reopen() {
  close();
  // Another process that reads the old file would share this lock file.
  ::unlink((dir / "lock.mdb").c_str());
  COPPICE_TRY(open());
  MDB_txn* raw = nullptr;
  auto rc = mdb_txn_begin(env, nullptr, MDB_RDONLY, &raw);
  lmdb_txn_ptr txn{raw};
  // Opening the tables in the same order gives them the same handles as before.
  for (MDB_dbi i = 0, got = 0; i < tables.size() && rc == MDB_SUCCESS; ++i)
    if (auto& name = tables[i].name; !name.empty())
      if (rc = mdb_dbi_open(raw, name.c_str(), 0, &got);
          rc == MDB_SUCCESS && got != i)
        rc = MDB_BAD_DBI;
  if (rc == MDB_SUCCESS)
    rc = mdb_txn_commit(txn.release());
  if (rc != MDB_SUCCESS)
    return lmdb_error(rc, "open the tables again", dir);
  return ok();
}

} // namespace coppice
