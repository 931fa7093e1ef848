// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/follow_flow.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/commands/flow/step_board.hpp"
#include "apps/commands/task/file_choice.hpp"
#include "apps/commands/task/get.hpp"
#include "apps/commands/task/wait_reasons.hpp"
#include "apps/commands/task/watch_board.hpp"
#include "apps/render/live_frame.hpp"
#include "apps/render/text.hpp"
#include "files/stale_results.hpp"
#include "files/task_outputs.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Listing the jobs of a run takes at most this fraction of the time.
constexpr int delay_per_listing = 20;

cli_result<proto::Task> ask_for_run(context& ctx, proto::GetRequest what,
                                    const std::string& run) {
  what.add_ids(run);
  proto::Request request;
  *request.mutable_get() = std::move(what);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto out = only_task(reply, run);
  if (out)
    return std::move(out.value());
  ctx.complain(out.error().message);
  return exit_code::refused;
}

/// Draws the jobs of a run on a terminal, or prints lines elsewhere.
class step_view {
public:
  explicit step_view(context& ctx) : ctx_(ctx) {
    ctx_.cluster().on_trouble([this](const error& x) {
      if (std::exchange(note_, "reconnecting: " + x.message).empty())
        show({printable(note_)});
    });
  }

  step_view(const step_view&) = delete;

  step_view& operator=(const step_view&) = delete;

  ~step_view() {
    ctx_.cluster().on_trouble(nullptr);
  }

  /// @param hint Shown below the jobs on a terminal.
  void update(std::vector<proto::Task> jobs, std::string hint) {
    hint_ = std::move(hint);
    auto lines = board_.update(std::move(jobs), now_ms());
    if (!std::exchange(note_, {}).empty())
      lines.insert(lines.begin(), "connected again");
    show(lines);
  }

  /// Erases the frame, so that other text can take its place.
  void clear() {
    if (auto size = ctx_.err_screen(); size.is_terminal)
      ctx_.err << frame_.redraw({}, size.columns);
  }

private:
  void show(const std::vector<std::string>& lines) {
    if (auto size = ctx_.err_screen(); size.is_terminal)
      ctx_.err << frame_.redraw(
        board_.frame(size, now_ms(), note_.empty() ? hint_ : note_),
        size.columns);
    else if (!lines.empty())
      ctx_.err << join(lines, "\n") + '\n';
    ctx_.err.flush();
  }

  context& ctx_;

  step_board board_;

  live_frame frame_;

  /// Why there is no answer; empty while there is.
  std::string note_;

  std::string hint_;
};

/// What the jobs of a run, and of the runs in it, have done.
struct run_totals {
  /// Adds the jobs of one run.
  /// @param folder Where their outputs belong; absent if a job takes them.
  cli_result<> add(context& ctx, const std::string& run,
                   const proto::Flow& flow,
                   const std::optional<std::string>& folder) {
    std::map<std::string, const proto::FlowJob*> definitions;
    std::set<std::string> taken;
    for (auto& job : flow.jobs()) {
      definitions.emplace(job.name(), &job);
      for (auto& input : job.task().exec().files().inputs())
        taken.insert(input.job());
    }
    auto jobs = COPPICE_TRY(list_parts(ctx, run));
    for (auto& job : jobs) {
      auto found = definitions.find(job.name());
      if (found == definitions.end())
        continue;
      std::optional<std::string> own;
      if (folder && !taken.contains(job.name()))
        own = join_paths(*folder, job.name());
      if (auto* inner = find(found->second->flow()); inner && job.has_jobs()) {
        COPPICE_TRY(add(ctx, job.id(), *inner, own));
        continue;
      }
      counts.add(job);
      if (job.pieces().failed() > 0)
        partly_failed.push_back(job);
      auto& task = found->second->task();
      if (!own || job.state() == proto::SKIPPED || !task.has_exec())
        continue;
      if (task.exec().files().outputs().empty())
        without_outputs.push_back(job.id());
      else
        results.emplace(*own, job.id());
    }
    return ok();
  }

  flow_finder find;

  work_counts counts{};

  std::vector<proto::Task> partly_failed{};
  /// The ids of the jobs whose outputs are fetched, by their folders.
  std::map<std::string, std::string> results{};
  /// The ids of the last jobs that declare no outputs.
  std::vector<std::string> without_outputs{};
};

result<manifest> list_results(const file_access& how, const run_totals& x) {
  manifest out;
  for (auto& [folder, id] : x.results) {
    auto found = COPPICE_TRY(read_outputs(how, id, ""));
    if (found.is_removed)
      return error{ec::not_found, "the outputs of " + id + " were removed"};
    for (auto& file : found.files) {
      file.set_path(join_paths(folder, file.path()));
      out.push_back(std::move(file));
    }
    if (out.size() > max_manifest_entries)
      return too_many_files();
  }
  sort_manifest(out);
  return out;
}

exit_code fetch_results(context& ctx, const proto::Task& run,
                        const run_totals& totals, const std::string& folder) {
  file_transfer transfer{ctx, ""};
  auto files = list_results(transfer.access(), totals);
  auto stale = files ? remove_stale_results(
                         folder, run.spec().flow().flow().name(), files.value())
                     : files.error();
  if (!stale)
    return transfer.fail(stale.error());
  for (auto& path : stale.value().kept)
    ctx.complain("a result of an earlier run was edited; it is now "
                 + quote(path));
  if (auto n = stale.value().removed; n > 0)
    ctx.complain("removed " + plural(n, "file") + " of an earlier run");
  get_options what{run.id(), "", folder};
  what.files = &files.value();
  return what.files->empty() ? exit_code::success : get_outputs(ctx, what);
}

/// Names the first pieces that `max_failed` has allowed to fail.
cli_result<> report_failed_pieces(context& ctx, const proto::Task& job) {
  constexpr size_t max_named_pieces = 10;
  proto::Request request;
  request.mutable_list()->set_of(job.id());
  request.mutable_list()->add_states(proto::FAILED);
  request.mutable_list()->add_states(proto::TIMED_OUT);
  auto reply
    = COPPICE_TRY(find_tasks(ctx, std::move(request), max_named_pieces));
  ctx.complain(printable(job.name() + " has no outputs of "
                         + join(reply.list().tasks(), ", ", name_of_piece))
               + (job.pieces().failed() > max_named_pieces ? " and others" : "")
               + "; for the causes: coppice tasks --failed --of " + job.id());
  return ok();
}

/// Shows the jobs of a run until the run has ended.
cli_result<> show_steps(context& ctx, const std::string& run) {
  using std::chrono::steady_clock;
  step_view view{ctx};
  wait_reasons reasons{run};
  // The manager answers this as soon as the run has ended.
  proto::GetRequest wait;
  wait.set_wait_ms(ctx.err_screen().is_terminal ? 250 : 1'000);
  for (auto list_at = steady_clock::now();;) {
    auto is_over = has_ended(COPPICE_TRY(ask_for_run(ctx, wait, run)).state());
    auto begin = steady_clock::now();
    if (!is_over && begin < list_at)
      continue;
    auto jobs = COPPICE_TRY(list_parts(ctx, run));
    // A listing that had to wait for a leader says nothing about its cost.
    list_at = begin
              + std::min<steady_clock::duration>((steady_clock::now() - begin)
                                                   * delay_per_listing,
                                                 std::chrono::seconds{10});
    if (auto why = is_over ? "" : reasons.news(ctx); !why.empty()) {
      view.clear();
      ctx.complain(why);
    }
    view.update(
      std::move(jobs),
      is_over ? ""
              : "Ctrl-C leaves it running; to stop it: coppice cancel " + run);
    if (is_over)
      return ok();
  }
}

} // namespace

exit_code follow_flow(context& ctx, const std::string& id,
                      const std::string& folder) {
  const client::long_wait patience{ctx.cluster()};
  COPPICE_TRY(show_steps(ctx, id));
  proto::GetRequest with_spec;
  with_spec.set_full(true);
  auto run = COPPICE_TRY(ask_for_run(ctx, with_spec, id));
  run_totals totals{finder_of(run.spec().flow())};
  COPPICE_TRY(totals.add(ctx, id, run.spec().flow().flow(), std::string{}));
  auto has_succeeded = run.state() == proto::SUCCEEDED;
  auto code = has_succeeded ? fetch_results(ctx, run, totals, folder)
                            : exit_code::work_failed;
  if (!has_succeeded && !totals.results.empty())
    ctx.complain("no results were fetched");
  if (has_succeeded) {
    for (auto& job : totals.partly_failed)
      COPPICE_TRY(report_failed_pieces(ctx, job));
    constexpr size_t max_named_jobs = 10;
    for (auto& job : totals.without_outputs | std::views::take(max_named_jobs))
      name_undeclared_files(ctx, job);
    if (auto n = totals.without_outputs.size(); n > max_named_jobs)
      ctx.complain("the other last jobs without 'output' ("
                   + std::to_string(n - max_named_jobs)
                   + ") may have written files too; 'coppice get RUN/JOB' "
                     "fetches them");
  }
  if (!run.warning().empty())
    ctx.complain("warning: " + run.warning());
  ctx.err << state_name(run.state()) << ": " << totals.counts.text() << '\n';
  if (!has_succeeded)
    ctx.complain(failure_line(run, now_ms()));
  else if (code != exit_code::success)
    ctx.complain("the results are incomplete; for all outputs: coppice get "
                 + id);
  return code;
}

} // namespace coppice
