// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/backup/restore_group.hpp"

#include "runtime/os/files.hpp"
#include "storage/check/group_check.hpp"
#include "storage/consensus/configuration.hpp"
#include "storage/consensus/lmdb_log_store.hpp"
#include "storage/old_formats.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

/// Number of tasks changed in one step: they are in memory meanwhile.
constexpr size_t step_tasks = 20'000;

/// Changes the tables as entries of a log would: each step is one entry after
/// the last one of the backup, in a new term.
class rebirth {
public:
  rebirth(tables& db, const restore_options& options)
    : db_(db),
      work_(options.terms),
      end_(db.position()) {
    ++end_.position.term;
  }

  result<> run(uint64_t member) {
    auto conf = encode_members({{member, true}});
    if (!conf)
      return conf.as_failure();
    end_.configuration = {end_.position.index + 1, std::move(conf.value())};
    COPPICE_TRY(step([this](table_view& view) { work_.begin(view); }));
    auto more = true;
    while (more) {
      COPPICE_TRY(
        step([&](table_view& view) { more = work_.go_on(view, step_tasks); }));
    }
    return ok();
  }

  const state_machine::restore_counts& counts() const {
    return work_.counts();
  }

private:
  result<> step(const tables::apply_fun& fun) {
    ++end_.position.index;
    COPPICE_TRY(db_.apply(fun, end_));
    return db_.flush_now();
  }

  tables& db_;

  state_machine::restoration work_;

  log_base end_;
};

/// Makes a log that continues after the tables, so that their loss is noticed.
result<> begin_log(const std::filesystem::path& folder, const log_base& after,
                   const restore_options& options) {
  auto log = lmdb_log_store::open(folder / log_folder_name,
                                  options.tables.environment.map_size_bytes);
  if (!log)
    return log.as_failure();
  log_write x;
  x.state = hard_state{after.position.term, 0};
  x.reset = after;
  return log.value()->write(x);
}

} // namespace

result<state_machine::restore_counts>
restore_group(const restore_source& from, size_t group,
              const std::filesystem::path& folder,
              const restore_options& options) {
  auto dir = folder / tables_folder_name;
  std::error_code err;
  std::filesystem::create_directories(dir, err);
  if (err)
    return error{ec::storage_failure,
                 "'" + dir.string() + "' cannot be created: " + err.message()};
  if (auto done = from.extract(group, dir / lmdb_file_name); !done)
    return done.as_failure();
  // The source may have been damaged before it got its own sums.
  auto found = check_folder(dir, checksums_format);
  if (!found)
    return found.as_failure();
  if (auto why = found.value().damage())
    return error{why->code, "the tables of group " + from.group_names()[group]
                              + " cannot be restored: " + why->message};
  auto db = tables::open(dir, options.tables);
  if (!db)
    return db.as_failure();
  if (auto done = from.complete(group, *db.value()); !done)
    return done.as_failure();
  if (db.value()->applied() == 0)
    return error{ec::corrupt_store, "the tables of group "
                                      + from.group_names()[group]
                                      + " are empty"};
  rebirth work{*db.value(), options};
  if (auto done = work.run(options.member); !done)
    return done.as_failure();
  if (auto done = begin_log(folder, db.value()->position(), options); !done)
    return done.as_failure();
  if (auto done = sync_folder(dir); !done)
    return done.as_failure();
  if (auto done = sync_folder(folder); !done)
    return done.as_failure();
  return work.counts();
}

} // namespace coppice
