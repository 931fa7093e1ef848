// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/restore_command.hpp"

#include "apps/keeper/keeper_lock.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/options.hpp"
#include "config/node/replica_records.hpp"
#include "files/chunks/chunk_folder.hpp"
#include "planning/triggers/restored_triggers.hpp"
#include "runtime/group_name.hpp"
#include "runtime/text/strings.hpp"
#include "storage/backup/backup_file.hpp"
#include "storage/backup/remains.hpp"
#include "storage/backup/restore_group.hpp"
#include "storage/consensus/membership.hpp"
#include "storage/tables/tables_transfer.hpp"
#include "tls/saved_revocations.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

namespace {

namespace fs = std::filesystem;

using state_machine::restore_counts;

/// How long a node that was just killed may take to end.
constexpr auto free_patience = std::chrono::seconds{10};

int refuse_restore(const std::string& why) {
  std::fprintf(stderr, "coppice restore: %s\n", printable(why).c_str());
  return 2;
}

/// The parsed command line.
struct restore_plan {
  fs::path file;
  node_arguments node;
};

result<restore_plan> parse_restore(std::vector<std::string> args) {
  restore_plan x;
  // The file is the first argument that belongs to no option.
  for (size_t i = 0; i < args.size(); ++i) {
    if (args[i].starts_with("-")) {
      if (args[i].find('=') == std::string::npos && args[i] != "--help")
        ++i; // Its value follows.
      continue;
    }
    x.file = args[i];
    args.erase(args.begin() + static_cast<ptrdiff_t>(i));
    break;
  }
  x.node = COPPICE_TRY(parse_node_arguments(args));
  if (x.node.help)
    return x;
  if (x.file.empty())
    return error{ec::invalid_argument,
                 "the backup is missing: coppice restore FILE --config CONF"};
  if (x.node.config_file.empty() && x.node.overrides.empty())
    return error{ec::invalid_argument,
                 "--config CONF is missing: the config file of the node that "
                 "will get the state"};
  return x;
}

/// Gives a folder the chunk file of a row.
/// @returns `not_found` if the source lacks it.
using chunk_restorer
  = std::function<result<>(chunk_folder&, const proto::FileObject&)>;

/// Creates a data folder that becomes visible only once it is complete.
class restore {
public:
  restore(const restore_source& from, chunk_restorer chunks,
          const node_config& config)
    : from_(from),
      restore_chunk_(std::move(chunks)),
      config_(config) {
    // nop
  }

  result<> run() {
    auto& dir = config_.data.dir;
    COPPICE_TRY(check_restorable(dir));
    COPPICE_TRY(make_folder());
    auto lock = lock_data_folder(dir, free_patience);
    if (!lock)
      return lock.as_failure();
    // A node may have started in the meantime.
    COPPICE_TRY(check_restorable(dir));
    std::error_code ignored;
    auto had_chunks = fs::exists(dir / chunks_folder_name, ignored);
    auto done = fill();
    if (!done && !had_chunks)
      fs::remove_all(dir / chunks_folder_name, ignored);
    if (done)
      give_away();
    else
      abandon_restore(dir);
    return done;
  }

  const restore_counts& counts() const noexcept {
    return counts_;
  }

  /// Says which stored files the source lacks; empty if it has all.
  const std::string& missing_files() const noexcept {
    return missing_files_;
  }

private:
  result<> make_folder() {
    std::error_code err;
    auto made = fs::create_directories(config_.data.dir, err);
    if (err)
      return error{ec::storage_failure,
                   "'" + config_.data.dir.string()
                     + "' cannot be created: " + err.message()};
    if (made) // Task payloads are private.
      fs::permissions(config_.data.dir, fs::perms::owner_all, err);
    return ok();
  }

  /// Gives files created by root to the owner of the enclosing folder: the user
  /// of a service, who must be able to write there.
  void give_away() {
    struct stat around{};
    auto& dir = config_.data.dir;
    if (::geteuid() != 0 || ::stat((dir / "..").c_str(), &around) != 0
        || around.st_uid == 0)
      return;
    // If this fails, the node reports what it cannot write.
    std::error_code err;
    auto give = [&](const fs::path& x) {
      static_cast<void>(::lchown(x.c_str(), around.st_uid, around.st_gid) != 0);
    };
    give(dir);
    for (fs::recursive_directory_iterator i{dir, err}, end; !err && i != end;
         i.increment(err))
      give(i->path());
  }

  result<> fill() {
    auto groups = begin_restore(config_.data.dir);
    if (!groups)
      return groups.as_failure();
    auto member = member_number(config_.data.dir, manager_tag(config_.node.id));
    if (!member)
      return member.as_failure();
    auto revoked = tls::load_revocations(config_.tls_folder());
    if (!revoked)
      return revoked.as_failure();
    restore_options options;
    options.member = member.value();
    options.terms = {now_ms(), draw_number(), member.value(),
                     config_.lease.duration, record_missed_times};
    options.tables.environment.map_size_bytes = config_.storage.map_size_bytes;
    auto names = from_.group_names();
    for (size_t i = 0; i < names.size(); ++i) {
      options.terms.revocations
        = names[i] == cluster_group ? revoked.value() : proto::TrustRow{};
      auto counts = restore_group(from_, i, groups.value() / names[i], options);
      if (!counts)
        return counts.as_failure();
      COPPICE_TRY(record_replica(config_.data.dir, member.value(), names[i]));
      counts_.tasks += counts.value().tasks;
      counts_.unfinished += counts.value().unfinished;
      counts_.interrupted += counts.value().interrupted;
      std::ranges::copy(counts.value().paused,
                        std::back_inserter(counts_.paused));
    }
    COPPICE_TRY(fill_chunks(tables_in_folder(groups.value(), names)));
    return finish_restore(config_.data.dir);
  }

  result<> fill_chunks(const closed_tables& restored) {
    auto rows = COPPICE_TRY(list_chunk_files(restored));
    chunk_folder to{config_.data.dir / chunks_folder_name};
    std::vector<proto::FileObject> missing;
    for (auto& x : rows) {
      // The user may have kept the folder of chunks.
      auto done = to.read(x, 0, x.size()) ? ok() : restore_chunk_(to, x);
      if (!done && done.error().code != ec::not_found)
        return done;
      if (!done)
        missing.push_back(std::move(x));
    }
    if (!missing.empty())
      missing_files_ = describe_missing(restored, missing);
    return ok();
  }

  const restore_source& from_;
  chunk_restorer restore_chunk_;

  const node_config& config_;

  restore_counts counts_;
  std::string missing_files_;
};

void describe(const backup_file& from) {
  auto& header = from.header();
  std::printf("the backup of %s, made by node %s with version %s: %s, %s\n",
              render_time(header.made_ms()).c_str(),
              printable(header.node()).c_str(),
              printable(header.version()).c_str(),
              plural(from.groups().size(), "group").c_str(),
              render_bytes(from.size()).c_str());
}

void describe(const remains& from) {
  std::printf(
    "the data of one manager, %s; changes that only the other managers\n"
    "had are lost, and those managers are refused from now on\n",
    plural(from.group_names().size(), "group").c_str());
}

void report_paused(const std::vector<task_id>& ids) {
  std::printf("%s paused: work with --retry-on never may have run since the "
              "backup. Check each, then use 'coppice resume ID' or 'coppice "
              "cancel ID':\n",
              plural(ids.size(), "task").c_str());
  for (auto& id : ids)
    std::printf("  %s\n", to_string(id).c_str());
}

void report(const node_config& config, const restore_counts& counts) {
  std::printf("%s restored to %s: %llu not ended, of which %llu were running\n",
              plural(counts.tasks, "task").c_str(),
              printable(config.data.dir.string()).c_str(),
              static_cast<unsigned long long>(counts.unfinished),
              static_cast<unsigned long long>(counts.interrupted));
  if (!counts.paused.empty())
    report_paused(counts.paused);
  if (config.cluster.managers.size() > 1)
    std::printf("node %s starts the new cluster; start the other managers with "
                "empty data folders, and they will join it\n",
                config.node.id.c_str());
}

void print_restore_help() {
  std::printf(
    "Creates a manager's data folder from a backup. The node then starts a\n"
    "new cluster with the state of the backup, as its only manager.\n\n"
    "The node must not be running, its data folder must be empty or missing,\n"
    "and no manager of the former cluster may still run. Restore on one\n"
    "manager only: start the others in cluster.managers with empty data\n"
    "folders, and they join it.\n\n"
    "FILE is a backup. If all managers but one are permanently lost, FILE can\n"
    "also be the old data folder of the surviving manager; it is not "
    "modified.\n"
    "Changes that had not reached that manager are lost.\n\n"
    "Usage: coppice restore FILE --config CONF [--SECTION.KEY=VALUE ...]\n\n"
    "CONF and the options are those of 'coppice node'; see its --help.\n\n"
    "Exit codes: 0 restored; 2 wrong usage or configuration, or the backup or\n"
    "data folder cannot be used; then nothing has changed.\n\n"
    "Example: coppice restore /backup/coppice-2026-11-22 --config "
    "config/single.conf\n");
}

template <class Source>
int restore_from(const result<Source>& from, chunk_restorer chunks,
                 const node_config& config) {
  if (!from)
    return refuse_restore(from.error().message);
  restore work{from.value(), std::move(chunks), config};
  if (auto done = work.run(); !done)
    return refuse_restore(config.where("data.dir") + ": "
                          + done.error().message);
  describe(from.value());
  report(config, work.counts());
  if (!work.missing_files().empty())
    std::fprintf(stderr, "coppice restore: warning: %s\n",
                 work.missing_files().c_str());
  return 0;
}

} // namespace

int run_restore_command(const std::vector<std::string>& args) {
  auto plan = parse_restore(args);
  if (!plan)
    return refuse_restore(plan.error().message);
  auto& x = plan.value();
  if (x.node.help) {
    print_restore_help();
    return 0;
  }
  auto config = load(x.node.config_file, x.node.overrides);
  if (!config)
    return refuse_restore(config.error().message);
  if (!config.value().node.roles.manager)
    return refuse_restore(config.value().where("node.roles")
                          + ": this node is not a manager, and only managers "
                            "store the cluster's state");
  std::error_code ignored;
  if (fs::is_directory(x.file, ignored)) {
    if (!fs::is_directory(x.file / groups_folder_name, ignored))
      return refuse_restore("'" + x.file.string()
                            + "' is a folder, but not the data folder of a"
                              " manager");
    auto lock = lock_data_folder(x.file, free_patience);
    if (!lock)
      return refuse_restore(lock.error().message);
    tables_options options;
    options.environment.map_size_bytes = config.value().storage.map_size_bytes;
    chunk_folder chunks{x.file / chunks_folder_name};
    return restore_from(
      remains::open(x.file / groups_folder_name,
                    read_replica_records(x.file).groups, options),
      [&](auto& to, auto& row) { return to.take_from(chunks, row); },
      config.value());
  }
  auto backup = backup_file::open(x.file);
  auto copy_chunk
    = [&](chunk_folder& to, const proto::FileObject& row) -> result<> {
    auto data = COPPICE_TRY(backup.value().read_chunk(row));
    return to.put(row, data);
  };
  return restore_from(backup, copy_chunk, config.value());
}

} // namespace coppice
