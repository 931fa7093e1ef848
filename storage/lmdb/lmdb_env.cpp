// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/lmdb_env.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/os/files.hpp"
#include "storage/lmdb/lmdb_env_impl.hpp"

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

/// LMDB requires a multiple of the page size, which this is on every system.
constexpr size_t map_granularity = size_t{1} << 20;

size_t round_up(size_t x) {
  return (x + map_granularity - 1) / map_granularity * map_granularity;
}

/// Free space below which a short write means that the disk is full.
constexpr uintmax_t scarce_bytes = uintmax_t{8} << 20;

/// Opens the files in *dir*. If the disk fills up while a new database is
/// created, truncates it: LMDB would treat a half-written file as damaged
/// forever.
int open_files(MDB_env* env, const fs::path& dir, unsigned flags) {
  auto file = dir / lmdb_file_name;
  std::error_code code;
  auto is_new = fs::file_size(file, code) == 0
                || code == std::errc::no_such_file_or_directory;
  auto rc = mdb_env_open(env, dir.c_str(), flags, 0600);
  if (rc == ENOSPC && is_new)
    fs::resize_file(file, 0, code);
  return rc;
}

} // namespace

int clarify_lmdb_code(int rc, const fs::path& dir) {
  if (rc != EIO)
    return rc;
  std::error_code code;
  auto disk = fs::space(dir, code);
  return !code && disk.available < scarce_bytes ? ENOSPC : rc;
}

error newer_format(const fs::path& dir, uint32_t found, uint32_t known) {
  return {ec::corrupt_store,
          "'" + dir.string()
            + "' was written by a newer version of Coppice: its format is "
            + std::to_string(found) + ", this version knows up to "
            + std::to_string(known)};
}

// -- lmdb_env::impl -----------------------------------------------------------

lmdb_env::impl::impl(const fs::path& where, const lmdb_options& xs)
  : options(xs),
    map_size(round_up(xs.map_size_bytes)) {
  dir = where;
  tables.resize(xs.max_dbs + 2); // LMDB has two of its own.
}

result<> lmdb_env::impl::open() {
  auto rc = mdb_env_create(&env);
  if (rc == MDB_SUCCESS)
    rc = mdb_env_set_mapsize(env, map_size);
  if (rc == MDB_SUCCESS)
    rc = mdb_env_set_maxdbs(env, options.max_dbs);
  if (rc == MDB_SUCCESS)
    rc = mdb_env_set_maxreaders(env, options.max_readers);
  if (rc == MDB_SUCCESS)
    rc = open_files(env, dir, options.flags | MDB_NOTLS);
  if (int dead = 0; rc == MDB_SUCCESS)
    rc = mdb_reader_check(env, &dead);
  if (rc == MDB_SUCCESS)
    rc = mdb_env_get_fd(env, &fd);
  if (rc != MDB_SUCCESS)
    return lmdb_error(rc, "open the database", dir);
  map_size = info().me_mapsize;
  return ok();
}

void lmdb_env::impl::close() {
  spare_readers.clear();
  mdb_env_close(std::exchange(env, nullptr));
  fd = -1;
}

result<> lmdb_env::impl::grow(size_t seen) {
  // LMDB does not check that no transaction is open; this lock ensures it.
  auto guard = map_lock.alone();
  if (auto why = refusal())
    return *why;
  if (map_size != seen)
    return ok();
  std::error_code code;
  auto disk = fs::space(dir, code);
  auto room = code ? map_size : static_cast<size_t>(disk.available);
  auto wanted
    = map_size + std::min(map_size, room) / map_granularity * map_granularity;
  if (wanted == map_size)
    return lmdb_error(ENOSPC, "grow the map", dir);
  if (auto rc = mdb_env_set_mapsize(env, wanted); rc != MDB_SUCCESS)
    return lmdb_error(rc, "grow the map", dir);
  map_size = wanted;
  return ok();
}

result<> lmdb_env::impl::grow_ahead() {
  auto guard = map_lock.shared();
  if (auto why = refusal())
    return *why;
  MDB_stat stat{};
  mdb_env_stat(env, &stat);
  auto used = (info().me_last_pgno + 1) * stat.ms_psize;
  auto seen = map_size;
  guard.unlock();
  return used > seen / 2 ? grow(seen) : ok();
}

result<lmdb_txn_ptr> lmdb_env::impl::take_reader() {
  if (auto why = refusal())
    return *why;
  lmdb_txn_ptr spare;
  {
    std::unique_lock guard{spare_lock};
    if (!spare_readers.empty()) {
      spare = std::move(spare_readers.back());
      spare_readers.pop_back();
    }
  }
  if (spare) {
    if (auto rc = mdb_txn_renew(spare.get()); rc != MDB_SUCCESS)
      return lmdb_error(rc, "begin to read", dir);
    return spare;
  }
  MDB_txn* txn = nullptr;
  auto rc = mdb_txn_begin(env, nullptr, MDB_RDONLY, &txn);
  if (rc != MDB_SUCCESS)
    return lmdb_error(rc, "begin to read", dir);
  return lmdb_txn_ptr{txn};
}

void lmdb_env::impl::give_back(lmdb_txn_ptr txn) {
  mdb_txn_reset(txn.get());
  std::unique_lock guard{spare_lock};
  spare_readers.push_back(std::move(txn));
}

MDB_envinfo lmdb_env::impl::info() const {
  MDB_envinfo out{};
  mdb_env_info(env, &out);
  return out;
}

// -- constructors, destructors, and assignment operators ----------------------

lmdb_env::lmdb_env(std::unique_ptr<impl> x) : impl_(std::move(x)) {
  // nop
}

lmdb_env::lmdb_env(lmdb_env&&) noexcept = default;

lmdb_env& lmdb_env::operator=(lmdb_env&&) noexcept = default;

lmdb_env::~lmdb_env() = default;

result<lmdb_env> lmdb_env::open(const fs::path& dir,
                                const lmdb_options& options) {
  std::error_code code;
  fs::create_directories(dir, code);
  if (code)
    return lmdb_error(code.value(), "create the folder", dir);
  fs::remove(dir / lmdb_copy_name, code);
  lmdb_env out{std::make_unique<impl>(dir, options)};
  auto done = out.impl_->open();
  if (done)
    done = out.check_format(options);
  if (!done)
    return done.as_failure();
  return out;
}

lmdb_env lmdb_env::unusable(const fs::path& dir, error why) {
  lmdb_env out{std::make_unique<impl>(dir, lmdb_options{})};
  out.damage().set_broken(std::move(why));
  return out;
}

// -- modifiers ----------------------------------------------------------------

result<MDB_dbi> lmdb_env::open_table(const std::string& name, unsigned flags) {
  MDB_dbi dbi = 0;
  auto opened = write([&](lmdb_txn& txn) -> result<> {
    auto x = txn.open_table(name, flags);
    if (!x)
      return x.as_failure();
    dbi = x.value();
    return ok();
  });
  if (!opened)
    return opened.as_failure();
  return dbi;
}

result<> lmdb_env::write(const write_fun& fun) {
  for (;;) {
    auto seen = map_size_bytes();
    int rc = MDB_SUCCESS;
    auto written = write_once(fun, rc);
    impl_->last_code = rc;
    if (rc != MDB_MAP_FULL)
      return written;
    if (auto grown = impl_->grow(seen); !grown) {
      impl_->last_code = ENOSPC;
      return grown;
    }
  }
}

result<> lmdb_env::write_once(const write_fun& fun, int& rc) {
  auto guard = impl_->map_lock.shared();
  if (auto why = impl_->refusal())
    return *why;
  MDB_txn* raw = nullptr;
  rc = mdb_txn_begin(impl_->env, nullptr, 0, &raw);
  if (rc != MDB_SUCCESS)
    return lmdb_error(rc, "begin to write", impl_->dir);
  lmdb_txn_ptr owner{raw};
  lmdb_txn txn{raw, *impl_};
  auto done = load_mark(txn);
  if (done)
    done = fun(txn);
  if (done && txn.failure_ == MDB_SUCCESS)
    done = follow_format(txn);
  // Checked even if *fun* ignored the failure: nothing can be committed then.
  rc = txn.failure_;
  if (!done)
    return done;
  if (rc == MDB_SUCCESS) {
    std::unique_lock commits{impl_->commit_lock};
    rc = clarify_lmdb_code(mdb_txn_commit(owner.release()),
                           impl_->dir); // Frees it.
  }
  if (rc != MDB_SUCCESS)
    return txn.fail(rc, "commit");
  if (txn.mark_.is_complete)
    impl_->has_checksums = true;
  return ok();
}

result<> lmdb_env::expect_intact() {
  auto found = inspect({});
  if (!found)
    return found.as_failure();
  if (auto why = found.value().damage())
    return *why;
  return ok();
}

result<> lmdb_env::copy_to(int fd) {
  COPPICE_TRY(expect_intact());
  auto guard = impl_->map_lock.shared();
  if (auto why = impl_->refusal())
    return *why;
  auto rc = mdb_env_copyfd2(impl_->env, fd, MDB_CP_COMPACT);
  if (rc != MDB_SUCCESS)
    return lmdb_error(clarify_lmdb_code(rc, impl_->dir), "copy the database",
                      impl_->dir);
  return ok();
}

result<> lmdb_env::raise_format(uint32_t x) {
  std::string value;
  append_big_endian(value, x);
  return write(
    [&](lmdb_txn& txn) { return txn.put(impl_->meta, format_row_key, value); });
}

result<> lmdb_env::check_format(const lmdb_options& options) {
  auto known = options.format;
  // Read first: a folder written by a newer program must stay unchanged.
  std::optional<uint32_t> found;
  COPPICE_TRY(read([&](const lmdb_txn& txn) -> result<> {
    MDB_dbi dbi = 0;
    auto rc = mdb_dbi_open(txn.txn_, "meta", 0, &dbi);
    if (rc == MDB_NOTFOUND)
      return ok();
    if (rc != MDB_SUCCESS)
      return txn.fail(rc, "open the table 'meta'");
    auto value = txn.get(dbi, format_row_key);
    if (!value)
      return value.as_failure();
    if (value.value() && value.value()->size() == sizeof(uint32_t))
      found = read_big_endian<uint32_t>(*value.value(), 0);
    return ok();
  }));
  if (found && *found > known)
    return newer_format(impl_->dir, *found, known);
  auto dbi = open_table("meta");
  if (!dbi)
    return dbi.as_failure();
  impl_->meta = dbi.value();
  if (found)
    return ok();
  // A commit syncs the file, but not its name.
  if ((options.flags & MDB_NOSYNC) == 0)
    for (auto& folder : {impl_->dir, impl_->dir / ".."})
      COPPICE_TRY(sync_folder(folder));
  return raise_format(options.new_format != 0 ? options.new_format : known);
}

lmdb_damage& lmdb_env::damage() const noexcept {
  return impl_->damage;
}

// -- properties ---------------------------------------------------------------

result<> lmdb_env::read(const read_fun& fun) const {
  // Loaded before the transaction begins: a flag that is set later may not hold
  // for the transaction's snapshot.
  auto has_checksums = impl_->has_checksums.load();
  auto guard = impl_->map_lock.shared();
  auto reader = impl_->take_reader();
  if (!reader)
    return reader.as_failure();
  lmdb_txn txn{reader.value().get(), *impl_};
  txn.mark_.is_complete = has_checksums;
  auto done = has_checksums ? ok() : load_mark(txn);
  if (done)
    done = fun(txn);
  if (txn.mark_.is_complete && !has_checksums)
    impl_->has_checksums = true;
  impl_->give_back(std::move(reader.value()));
  return done;
}

MDB_dbi lmdb_env::meta() const noexcept {
  return impl_->meta;
}

size_t lmdb_env::map_size_bytes() const {
  auto guard = impl_->map_lock.shared();
  return impl_->map_size;
}

int lmdb_env::last_write_code() const noexcept {
  return impl_->last_code;
}

const fs::path& lmdb_env::dir() const noexcept {
  return impl_->dir;
}

} // namespace coppice
