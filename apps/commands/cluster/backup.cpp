// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/cluster/backup_chunks.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/group_name.hpp"
#include "runtime/refusal.hpp"
#include "storage/backup/backup_file.hpp"
#include "storage/rows/cluster_identity.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <thread>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

using clock = std::chrono::steady_clock;

/// How often to start over with a group because its copy is gone, e.g. because
/// the manager that had it lost the lead.
constexpr int max_tries = 5;

/// Pauses while a copy is being made, doubling from the first to the last.
constexpr auto first_part_pause = std::chrono::milliseconds{5};
constexpr auto last_part_pause = std::chrono::milliseconds{500};

/// Number of parts that are asked for at a time.
constexpr size_t backup_window = 8;

struct backup_plan {
  std::string file;
  bool force = false;
  bool without_files = false;
};

/// Returns the stored id of a cluster, given the findings in its group
/// `cluster`; empty if it has none.
std::string cluster_id_in(const file_findings& x) {
  auto row = x.meta.find(cluster_id_key);
  return row == x.meta.end() ? "" : row->second;
}

/// Refuses to replace the backup of another cluster, which may be all that is
/// left of that cluster. A damaged backup, or any other file, may be replaced.
/// @param own The new backup, whose last complete group is `cluster`.
result<> check_replaced_backup(const std::string& file,
                               const closed_tables& own) {
  if (std::error_code ignored; !std::filesystem::exists(file, ignored))
    return ok();
  auto old = backup_file::open(file);
  if (!old && old.error().code == ec::corrupt_store)
    return ok();
  if (!old)
    return old.error();
  auto groups = old.value().group_names();
  auto found = std::ranges::find(groups, cluster_group);
  auto id = found == groups.end()
              ? ""
              : cluster_id_in(old.value().check(
                  static_cast<size_t>(found - groups.begin())));
  if (id.empty() || id == cluster_id_in(own.scan(own.groups.size() - 1, {})))
    return ok();
  return error{ec::conflict,
               quote(file) + " is the backup of another cluster, made "
                 + render_time(old.value().header().made_ms())
                 + "; restore that cluster with 'coppice restore', choose "
                   "another name, or remove the file"};
}

/// Fetches a backup, group by group.
class fetcher {
public:
  fetcher(context& ctx, backup_writer& out) : ctx_(ctx), out_(out) {
    // nop
  }

  /// @returns `exit_code::success`, or the exit code of the process; the reason
  ///          has then been printed.
  exit_code run(const backup_plan& plan) {
    proto::BackupHeader header;
    header.set_made_ms(now_ms());
    header.set_version(COPPICE_VERSION);
    header.set_without_files(plan.without_files);
    proto::Reply reply;
    if (!ask({}, reply))
      return code_;
    header.set_node(reply.backup().node());
    *header.mutable_groups() = reply.backup().groups();
    if (!keep(out_.begin(header)))
      return code_;
    for (auto& name : header.groups())
      if (!fetch(name)
          || (plan.force && name == cluster_group
              && !keep(
                check_replaced_backup(plan.file, out_.written_tables()))))
        return code_;
    if (!ask({}, reply))
      return code_;
    auto has_files
      = [](auto& xs) { return std::ranges::count(xs, files_group); };
    if (has_files(reply.backup().groups()) > has_files(header.groups()))
      refuse("the cluster stored its first files during the backup; try again");
    else if (!plan.without_files)
      code_ = back_up_chunks(ctx_, out_, lost_files);
    if (code_ == exit_code::success)
      keep(out_.finish());
    groups_ = header.groups_size();
    return code_;
  }

  std::string summary() const {
    return (groups_ == 1 ? "1 group, " : std::to_string(groups_) + " groups, ")
           + (tasks_ == 1 ? "1 task, " : std::to_string(tasks_) + " tasks, ")
           + render_bytes(out_.size());
  }

  /// Says which files no manager has any more; empty if there are none.
  std::string lost_files;

private:
  client::call_ptr begin(const proto::BackupRequest& x) {
    proto::Request request;
    *request.mutable_backup() = x;
    request.mutable_backup()->set_knows_chunks(true);
    return ctx_.cluster().begin(std::move(request));
  }

  /// Asks for the parts after *last*, which all have its size.
  void ask_ahead(proto::BackupRequest next, const proto::TablesPart& last) {
    while (ahead_.size() < backup_window) {
      next.set_offset(last.offset() + (ahead_.size() + 1) * last.data().size());
      if (next.offset() >= last.total())
        return;
      ahead_.push_back(begin(next));
    }
  }

  /// Sends a request unless it was sent ahead, and reports any error except
  /// that the copy is gone.
  bool ask(const proto::BackupRequest& x, proto::Reply& reply) {
    if (ahead_.empty())
      ahead_.push_back(begin(x));
    auto answer = ctx_.cluster().finish(ahead_.front());
    ahead_.pop_front();
    if (!answer) {
      code_ = ctx_.complain_of_silence(answer.error());
      return false;
    }
    reply = std::move(answer.value());
    if (reply.has_error() && !is_gone(reply))
      return refuse(reply.error().message());
    return true;
  }

  bool refuse(const std::string& why) {
    ctx_.complain(why);
    code_ = exit_code::refused;
    return false;
  }

  static bool is_gone(const proto::Reply& x) {
    return code_of(x.error()) == ec::not_found;
  }

  bool keep(const result<>& done) {
    if (done)
      return true;
    ctx_.complain(done.error().message);
    code_ = exit_code::usage;
    return false;
  }

  bool fetch(const std::string& group) {
    for (auto i = 0; i < max_tries; ++i) {
      auto done = try_fetch(group);
      if (done || code_ != exit_code::success)
        return done;
    }
    return refuse(
      "group " + group + " could not be backed up: " + std::to_string(max_tries)
      + " copies of it were lost before they arrived, the last one because "
      + lost_);
  }

  /// Fetches one copy.
  /// @returns Whether it is complete. If not and `code_` is a success, the copy
  ///          is gone.
  bool try_fetch(const std::string& group) {
    proto::BackupRequest wanted;
    wanted.set_group(group);
    std::optional<proto::BackupGroup> facts;
    uint64_t left = 0;
    auto pause = first_part_pause;
    do {
      proto::Reply reply;
      if (!ask(wanted, reply))
        return false;
      if (reply.has_error()) {
        lost_ = reply.error().message();
        ahead_.clear();
        return false;
      }
      auto& part = reply.backup().part();
      wanted.set_copy(part.copy());
      if (part.total() == 0) {
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, last_part_pause);
        continue;
      }
      if (!facts) {
        facts = facts_of(group, reply.backup());
        left = part.total();
        if (!keep(out_.begin_group(*facts)))
          return false;
      }
      if (part.offset() != wanted.offset() || part.data().empty()
          || part.total() != facts->size() || part.data().size() > left)
        return refuse("the manager sent a part that was not asked for");
      if (!keep(out_.append(part.data())))
        return false;
      wanted.set_offset(wanted.offset() + part.data().size());
      left -= part.data().size();
      ask_ahead(wanted, part);
    } while (!facts || left > 0);
    tasks_ += facts->tasks();
    return keep(out_.end_group());
  }

  static proto::BackupGroup facts_of(const std::string& group,
                                     const proto::BackupReply& x) {
    proto::BackupGroup out;
    out.set_name(group);
    out.set_size(x.part().total());
    out.set_tables_format(x.tables_format());
    out.set_tasks(x.tasks());
    return out;
  }

  context& ctx_;

  backup_writer& out_;
  std::deque<client::call_ptr> ahead_;

  exit_code code_ = exit_code::success;

  /// Why the last copy was gone.
  std::string lost_;

  int groups_ = 0;

  uint64_t tasks_ = 0;
};

exit_code back_up(context& ctx, const backup_plan& x) {
  auto begin = clock::now();
  auto out = backup_writer::create(x.file, x.force);
  if (!out) {
    ctx.complain(out.error().message);
    return exit_code::usage;
  }
  fetcher work{ctx, out.value()};
  auto code = work.run(x);
  if (code != exit_code::success)
    return code;
  auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock::now()
                                                                    - begin);
  ctx.out << printable(x.file) << ": " << work.summary() << ", in "
          << render_duration(took.count()) << "\n";
  if (work.lost_files.empty())
    return code;
  ctx.complain("the backup contains all data that the cluster still has, but "
               + work.lost_files);
  return exit_code::refused;
}

void declare_backup(po::options_description& x) {
  x.add_options()("force",
                  "replace FILE, unless it is the backup of another cluster")(
    "without-files", "omit the contents of stored files larger than 64 KiB");
}

result<action> prepare_backup(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "file"));
  backup_plan x{args.words[0], args.has("force"), args.has("without-files")};
  return action{[x](context& ctx) { return back_up(ctx, x); }};
}

} // namespace

const command backup_command_info{
  .name = "backup",
  .brief = "back up the state of the cluster to a file",
  .synopsis = "[options] FILE",
  .text
  = "The backup contains every change that was acknowledged before it began,\n"
    "but not all logs of tasks. The cluster stays available during the\n"
    "backup. The data is written to FILE.part, which is renamed to FILE when\n"
    "it is complete. 'coppice restore' creates a cluster from a backup.\n"
    "\n"
    "Example: coppice backup /backup/coppice-$(date +%F)\n",
  .declare = declare_backup,
  .prepare = prepare_backup,
};

} // namespace coppice
