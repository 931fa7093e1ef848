// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/tables/tables.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/key_codec.hpp"
#include "storage/old_formats.hpp"
#include "storage/tables/tables_impl.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

bool is_chunk_row(const bad_row& x) {
  return x.table == to_string(table::file_data)
         && is_object_id(x.key, object_kind::chunk);
}

} // namespace

lmdb_options tables_environment() {
  return {.format = tables_format,
          .new_format = first_tables_format,
          .checksums_from = checksums_format};
}

// -- constructors, destructors, and assignment operators ----------------------

result<> tables::impl::load() {
  COPPICE_TRY(env.write([this](lmdb_txn& txn) -> result<> {
    for (size_t i = 0; i < table_count; ++i) {
      auto handle = txn.open_table(to_string(static_cast<table>(i)));
      if (!handle)
        return handle.as_failure();
      handles[i] = handle.value();
    }
    return ok();
  }));
  COPPICE_TRY(env.read([this](const lmdb_txn& txn) -> result<> {
    auto value = txn.get(handles[to_index(table::meta)], applied_key);
    if (!value)
      return value.as_failure();
    if (!value.value())
      return ok();
    auto decoded = decode_log_base(*value.value());
    if (!decoded)
      return error{ec::corrupt_store, "'" + env.dir().string()
                                        + "' has a damaged row 'applied' in "
                                          "the table 'meta'"};
    end = std::move(*decoded);
    return ok();
  }));
  applied = end.position.index;
  durable = end.position.index;
  frozen_end = end;
  if (options.background)
    flusher = std::thread{[this] { flush_loop(); }};
  return ok();
}

result<std::unique_ptr<tables>> tables::open(const std::filesystem::path& dir,
                                             const tables_options& options) {
  auto environment = options.environment;
  // One more for the environment's own table, although both use `meta`.
  environment.max_dbs
    = std::max<unsigned>(environment.max_dbs, table_count + 1);
  auto env = lmdb_env::open(dir, environment);
  if (!env)
    return env.as_failure();
  auto state = std::make_unique<impl>(std::move(env).value(), options);
  if (auto loaded = state->load(); !loaded)
    return loaded.as_failure();
  return std::unique_ptr<tables>{new tables(std::move(state))};
}

std::unique_ptr<tables> tables::unusable(const std::filesystem::path& dir,
                                         error why, const log_base& end) {
  auto state = std::make_unique<impl>(lmdb_env::unusable(dir, std::move(why)),
                                      tables_options{.background = false});
  state->end = state->frozen_end = end;
  state->applied = state->durable = end.position.index;
  return std::unique_ptr<tables>{new tables(std::move(state))};
}

tables::tables(std::unique_ptr<impl> x) : impl_(std::move(x)) {
  // nop
}

tables::~tables() = default;

// -- modifiers: the thread that applies ---------------------------------------

result<> tables::apply(const apply_fun& fun, const log_base& end) {
  auto& self = *impl_;
  auto index = end.position.index;
  if (self.broken)
    return *self.broken;
  if (index <= self.applied)
    return error{ec::invalid_argument,
                 "entry " + std::to_string(index)
                   + " has been applied already: the tables are at "
                   + std::to_string(self.applied)};
  COPPICE_TRY(self.make_room());
  auto guard = self.lock.alone();
  auto done = self.env.read([&](const lmdb_txn& txn) -> result<> {
    table_view view{self.layers(txn, self.active.get())};
    fun(view);
    self.end = end;
    self.applied = index;
    if (auto& x = view.failure())
      self.broken = error{
        x->code, "cannot apply the log up to entry " + std::to_string(index)
                   + " to '" + self.env.dir().string() + "': " + x->message};
    return ok();
  });
  guard.unlock();
  if (!done)
    return done;
  if (self.broken)
    return *self.broken;
  // Now, not in the next call: there may be none for a while.
  if (self.is_full() && !self.is_pending())
    self.freeze();
  return ok();
}

void tables::flush_due(time_point now) {
  auto& self = *impl_;
  if (self.broken)
    return;
  if (self.frozen_end.position.index == self.applied) {
    self.dirty_since.reset();
    if (!self.options.background && self.is_pending())
      self.flush_once();
    return;
  }
  if (!self.dirty_since)
    self.dirty_since = now;
  if (now - *self.dirty_since < self.options.max_age || self.is_compacting)
    return;
  if (!self.options.background && self.is_pending())
    self.flush_once();
  if (!self.is_pending())
    self.freeze();
}

result<> tables::flush_now() {
  auto& self = *impl_;
  if (self.broken)
    return *self.broken;
  COPPICE_TRY(self.await_flush(true));
  if (self.frozen_end.position.index == self.applied)
    return ok();
  self.freeze();
  return self.await_flush(true);
}

result<> tables::copy_to(int fd) {
  return impl_->env.copy_to(fd);
}

result<unique_fd> tables::copy_rows(const std::filesystem::path& dir,
                                    const rewrite_fun& rewrite) {
  result<unique_fd> out = unique_fd{};
  auto done = impl_->env.expect_intact();
  if (done)
    done = impl_->env.read([&](const lmdb_txn& txn) -> result<> {
      const table_view view{{.base = &txn, .handles = &impl_->handles}};
      out = txn.copy_rows(dir, [&](const lmdb_table& where, lmdb_row x) {
        return rewrite(view, where.name, x);
      });
      if (auto& why = view.failure())
        return *why;
      return ok();
    });
  if (!done)
    return done.as_failure();
  return out;
}

result<bool> tables::compact() {
  auto& self = *impl_;
  self.is_compacting = true;
  if (std::unique_lock guard{self.flush_lock}; self.options.background)
    self.flushed.wait(guard, [&] { return !self.pending || self.last_error; });
  auto done = self.env.compact();
  self.is_compacting = false;
  return done;
}

lmdb_env& tables::environment() const noexcept {
  return impl_->env;
}

// -- properties ---------------------------------------------------------------

std::optional<error> tables::damage() const {
  auto& found = impl_->env.damage();
  if (auto why = found.broken())
    return why;
  for (auto& x : found.rows())
    if (!is_chunk_row(x))
      return file_is_damaged(impl_->env.dir() / lmdb_file_name, x);
  return std::nullopt;
}

std::vector<std::string> tables::damaged_chunks() const {
  std::vector<std::string> out;
  for (auto& x : impl_->env.damage().rows()) {
    if (!is_chunk_row(x))
      continue;
    // It may have been replaced or erased since.
    if (read_view([&](auto& view, auto) { view.get(table::file_data, x.key); }))
      impl_->env.damage().forget(x);
    else
      out.push_back(x.key);
  }
  return out;
}

const log_base& tables::position() const {
  return impl_->end;
}

uint64_t tables::applied() const {
  return impl_->applied;
}

uint64_t tables::durable_index() const noexcept {
  return impl_->durable;
}

result<uint64_t> tables::rows_on_disk(table where) const {
  uint64_t rows = 0;
  auto read = impl_->env.read([&](const lmdb_txn& txn) -> result<> {
    auto counted = txn.size(impl_->handles[to_index(where)]);
    if (!counted)
      return counted.as_failure();
    rows = counted.value();
    return ok();
  });
  if (!read)
    return read.as_failure();
  return rows;
}

std::optional<error> tables::last_error() const {
  std::unique_lock guard{impl_->flush_lock};
  return impl_->last_error;
}

result<> tables::read_view(const read_fun& fun) const {
  // Take the lock first and begin the transaction second. Then the transaction
  // may or may not see the flush of the frozen overlay, but the overlay lies
  // over it in both cases, and each of its rows repeats or replaces what is
  // below, with the same outcome. In the other order, the transaction could be
  // older than a commit whose overlay has since been dropped, and rows would be
  // missing.
  auto guard = impl_->lock.shared();
  return impl_->env.read([&](const lmdb_txn& txn) -> result<> {
    table_view view{impl_->layers(txn, impl_->active.get())};
    fun(view, impl_->applied);
    if (auto& x = view.failure())
      return *x;
    return ok();
  });
}

} // namespace coppice
