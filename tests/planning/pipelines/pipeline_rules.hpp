// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/task/task_id.hpp"
#include "tests/planning/pipelines/pipeline_model.hpp"
#include "tests/storage/machine.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>

namespace coppice::test {

/// Compares what a cluster does with a pipeline to what the manual promises.
/// It follows one run at a time, and throws if a promise is broken.
class pipeline_rules {
public:
  // -- what the user does -----------------------------------------------------

  /// @param scope Owner and product.
  void start_run(const pipeline& x, std::string scope, bool is_fresh) {
    scope_ = std::move(scope);
    version_ = x;
    model_ = fresh_run{x};
    run_began_ = round_began_ = processes_.size();
    stored_.merge(std::exchange(stored_in_run_, {}));
    successes_.clear();
    finished_in_run_.clear();
    must_run_.clear();
    if (is_fresh)
      for (auto& job : x.jobs)
        must_run_.insert(job.name);
    may_run_ = must_run_;
  }

  /// Call this before the run is retried.
  /// @param forced Jobs or pieces, as for `--from`.
  /// @param is_active The run may not have ended.
  void retry(const pipeline& x, const std::set<std::string>& forced,
             bool is_active = false) {
    auto before = std::exchange(model_, fresh_run{x});
    auto has_other_rows = std::exchange(version_, x).rows != x.rows;
    // A piece without a name may have moved.
    if (has_other_rows)
      for (auto& path : std::set{may_run_})
        may_run_.insert(path.substr(0, path.find('/')));
    may_run_.insert(forced.begin(), forced.end());
    was_active_ |= is_active;
    // A job that is taken back counts as rerun.
    if (is_active)
      finished_in_run_.clear();
    must_run_ = is_active ? std::set<std::string>{} : forced;
    round_began_ = processes_.size();
    forget_outdated(before, has_other_rows);
  }

  /// Call this after the outputs of all runs were removed.
  void remove_outputs() {
    stored_.clear();
    stored_in_run_.clear();
    for (auto& [origin, identity] : identities_)
      identity = "work whose outputs were removed";
  }

  // -- what the cluster does --------------------------------------------------

  /// Checks what a command finds when it starts, and that it is its turn.
  /// @returns The number of the process.
  size_t start_process(const std::string& task, uint32_t attempt,
                       const step_work& work) {
    auto text = work.text();
    // A worker that was cut off may start an attempt that has been given up.
    if (attempt > ended_attempts_[task]) {
      auto* step = model_.find(work);
      demand(step != nullptr,
             task + " starts with work that a fresh run has not: " + text);
      for (auto& x : step->predecessors)
        demand(has_succeeded(*model_.find(x.path)),
               step->path + " starts before " + x.path + " has succeeded");
    }
    processes_.push_back({task, scope_, std::move(text)});
    return processes_.size() - 1;
  }

  void succeed(size_t process) {
    processes_.at(process).has_succeeded = true;
  }

  /// Checks which steps of an ended round have run, and which were reused.
  /// @param tasks The run, followed by its jobs, and then by their pieces.
  void end_round(const std::vector<proto::Task>& tasks) {
    auto is_success = tasks.front().state() == proto::SUCCEEDED;
    demand(!is_success || model_.succeeds(), "a fresh run would fail");
    auto found = successes_by_path(tasks);
    for (auto& step : model_.steps()) {
      auto task = found.find(step.path);
      if (is_success)
        demand((task == found.end()) == step.work.fails(),
               step.path + " does not end as in a fresh run");
      if (task != found.end())
        check_success(step, found, is_success);
    }
    // A retry replaces the outputs of the round before.
    stored_in_run_.clear();
    for (auto& [path, task] : found)
      if (auto x = identities_.find(origin_of(*task)); x != identities_.end())
        stored_in_run_.insert(x->second);
    for (auto& x : tasks)
      ended_attempts_[x.id()] = x.attempt();
    successes_.clear();
    successes_.insert_range(std::views::keys(found));
    for (auto& x : tasks)
      if (x.has_pieces() && x.state() == proto::SUCCEEDED)
        successes_.insert(x.name());
    was_active_ = false;
    // A job that was skipped starts from scratch.
    if (tasks.front().state() == proto::CANCELLED)
      finished_in_run_.clear();
    if (is_success)
      may_run_.clear();
  }

  /// Checks the outputs of a run that has succeeded.
  void check_outputs(const file_texts& xs) const {
    demand(xs == model_.outputs(),
           fmt::format("the outputs are {}, but a fresh run gives {}", xs,
                       model_.outputs()));
  }

  // -- properties -------------------------------------------------------------

  const fresh_run& model() const {
    return model_;
  }

private:
  struct process {
    std::string task;
    std::string scope;
    std::string work;
    bool has_succeeded = false;
  };

  using task_map = std::map<std::string, const proto::Task*>;

  static bool names(const std::set<std::string>& paths, const model_step& x) {
    return paths.contains(x.path) || paths.contains(x.work.job);
  }

  static bool is_reused(const proto::Task& x) {
    return x.reason() == proto::REUSED;
  }

  /// Returns the attempt that has done the work of *x*.
  static std::string origin_of(const proto::Task& x) {
    return is_reused(x)
             ? fmt::format("{}#{}", x.reused_from(), x.reused_attempt())
             : fmt::format("{}#{}", x.id(), x.attempt());
  }

  task_map successes_by_path(const std::vector<proto::Task>& tasks) const {
    task_map out;
    for (auto& x : tasks) {
      auto parent = std::ranges::find(tasks, x.parent(), &proto::Task::id);
      if (x.state() != proto::SUCCEEDED || x.has_pieces() || x.has_jobs())
        continue;
      auto sequence
        = [](auto& id) { return unwrap(parse_task_id(id)).sequence; };
      if (parent->has_jobs())
        out[x.name()] = &x;
      else if (version_.names_pieces)
        out[parent->name() + '/' + x.piece_name()] = &x;
      else
        out[fmt::format("{}/{}", parent->name(),
                        sequence(x.id()) - sequence(parent->pieces().first()))]
          = &x;
    }
    return out;
  }

  /// Returns whether a success counts for the steps after *x*.
  bool has_succeeded(const model_step& x) const {
    auto first = names(must_run_, x) ? round_began_ : x.reuses ? 0 : run_began_;
    return std::ranges::any_of(
      processes_ | std::views::drop(first), [&, work = x.work.text()](auto& y) {
        return y.has_succeeded && y.scope == scope_ && y.work == work;
      });
  }

  /// Steps with the same identity can take each other's place.
  std::string identity_of(const model_step& x, const task_map& found) const {
    std::set<std::string> awaited;
    for (auto& y : x.predecessors)
      if (!y.gives_files && x.reuses)
        awaited.insert(found.contains(y.path) ? origin_of(*found.at(y.path))
                                              : "nothing");
    return fmt::format("{} {} for {} after {}", x.work.text(), x.rest_of_key,
                       scope_, awaited);
  }

  /// @param is_current Otherwise its success may be for an earlier version.
  void check_success(const model_step& x, const task_map& found,
                     bool is_current) {
    auto& task = *found.at(x.path);
    auto identity = identity_of(x, found);
    auto [known, is_new] = identities_.try_emplace(origin_of(task), identity);
    demand(x.reuses || !is_reused(task), x.path + " has not asked for reuse");
    // An awaited step may have run again since.
    if (is_new && was_active_ && !is_current) {
      known->second.clear();
      return;
    }
    if (is_current && known->second.empty())
      known->second = identity;
    if (is_current) {
      demand(known->second == identity,
             x.path + " needs " + identity + ", but has " + known->second);
      demand(!names(must_run_, x) || (is_new && !is_reused(task)),
             x.path + " was not forced to run");
    }
    if (!is_new)
      return;
    auto& id = is_reused(task) ? task.reused_from() : task.id();
    demand(std::ranges::any_of(processes_,
                               [&, work = x.work.text()](auto& y) {
                                 return y.has_succeeded && y.task == id
                                        && y.scope == scope_ && y.work == work;
                               }),
           x.path + " needs " + identity + ", which " + id + " has not done");
    auto is_first = x.reuses ? !stored_.contains(identity)
                                 && !stored_in_run_.contains(identity)
                             : finished_in_run_.insert(x.path).second;
    demand(is_first || names(may_run_, x) || (x.reuses && x.awaits_failure),
           x.path + " has run needlessly");
  }

  /// Allows the steps without `reuse` to run again that a retry has outdated.
  void forget_outdated(const fresh_run& before, bool has_other_rows) {
    std::set<std::string> may_rerun;
    // A job that is forced to run gets new pieces, and so do its followers.
    auto with_new_pieces = may_run_;
    for (auto& x : model_.steps())
      for (auto& y : x.predecessors)
        if (y.is_each
            && with_new_pieces.contains(model_.find(y.path)->work.job))
          with_new_pieces.insert(x.work.job);
    auto outdates = [&](const model_step::predecessor& x) {
      auto& now = *model_.find(x.path);
      if (!successes_.contains(x.is_each ? x.path : now.work.job))
        return true;
      return may_rerun.contains(x.path)
             && (!now.reuses || !x.gives_files || names(may_run_, now)
                 || before.find(x.path)->work.output() != now.work.output());
    };
    for (auto& x : model_.steps())
      if (auto* old = before.find(x.path);
          !old || old->work.text() != x.work.text()
          || old->predecessors != x.predecessors || names(may_run_, x)
          || (has_other_rows && x.path != x.work.job)
          || with_new_pieces.contains(x.work.job)
          || std::ranges::any_of(x.predecessors, outdates)) {
        may_rerun.insert(x.path);
        finished_in_run_.erase(x.path);
        // A failure is nobody's predecessor, but its job counts as rerun.
        if (x.work.fails() && version_.tolerates_failures)
          finished_in_run_.clear();
      }
  }

  std::vector<process> processes_;

  /// The last attempt of each task at the end of a round.
  std::map<std::string, uint32_t> ended_attempts_;

  /// What each successful attempt has done, by `origin_of`; empty if unknown.
  std::map<std::string, std::string> identities_;

  /// The identities of the work whose outputs the earlier runs have.
  std::set<std::string> stored_;

  // -- the current run --------------------------------------------------------

  std::string scope_;
  pipeline version_;
  fresh_run model_;

  /// The number of the first process of the run, and of its current round.
  size_t run_began_ = 0;
  size_t round_began_ = 0;

  /// The jobs and pieces that had succeeded then.
  std::set<std::string> successes_;

  /// The run was retried before its last round had ended.
  bool was_active_ = false;

  /// Like `stored_`, at the end of its last round.
  std::set<std::string> stored_in_run_;

  /// The paths of the steps without `reuse` that need not run again.
  std::set<std::string> finished_in_run_;

  /// The jobs and pieces that the user has forced to run in this round, ...
  std::set<std::string> must_run_;

  /// ... and since the last success of the run.
  std::set<std::string> may_run_;
};

} // namespace coppice::test
