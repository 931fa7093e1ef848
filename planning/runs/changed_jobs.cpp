// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/changed_jobs.hpp"

#include "planning/changes/change_target.hpp"
#include "planning/job_ends.hpp"
#include "runtime/spec/option_tables.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/run_renewal.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// What a retry does with the outcome of a job, or with that of a dependency.
enum class job_course { stays, continues, restarts };

/// The spec of a job; empty if its conditions do not hold, or it is invalid.
using made_spec = std::optional<proto::TaskSpec>;

/// Returns what differs in the work of a job, for a sentence; empty if nothing.
/// @param has_finished Its outputs count, too.
std::string changed_part(const made_spec& before, const made_spec& now,
                         bool has_finished) {
  if (!before || !now)
    return before || now ? "definition" : "";
  auto has_other_outputs
    = has_finished
      && !std::ranges::equal(before->exec().files().outputs(),
                             now->exec().files().outputs());
  if (may_keep_progress(*before, *now))
    return has_other_outputs ? "'output'" : "";
  proto::SpecChange all;
  for (auto& field : option_fields())
    if (field.changes_result && !field.key.empty())
      all.add_options(std::string{field.key});
  auto keys = changed_options(all, *before, *now);
  return keys.empty() ? "definition" : in_quotes(keys.front());
}

/// Makes the jobs of one run from both definitions.
struct maker_pair {
  /// Returns whether both make the same task of a job.
  bool agree(uint32_t place) const {
    auto& values = now.run().parameters();
    auto is_same = [&](auto& x) {
      return values.contains(x.first) && values.at(x.first) == x.second;
    };
    return google::protobuf::util::MessageDifferencer::Equals(before.job(place),
                                                              now.job(place))
           && before.run().parameters().size() == values.size()
           && std::ranges::all_of(before.run().parameters(), is_same);
  }

  bool has_other_rule(uint32_t place) const {
    return before.job(place).run_if() != now.job(place).run_if()
           || !std::ranges::equal(before.job(place).when(),
                                  now.job(place).when());
  }

  const job_maker& before;
  const job_maker& now;
  const task_id& run;
  job_end_reader read;
};

class retry_review {
public:
  retry_review(const table_view& view, const proto::RetryLatestRequest& request,
               size_t max_payload, proto::RetryCommand& out)
    : view_(view),
      request_(request),
      max_payload_(max_payload),
      kept_names_(request.reuse().begin(), request.reuse().end()),
      out_(out) {}

  result<> run(const run_versions& specs) {
    auto id = to_attempt_key(out_.ids(0), 0).task;
    auto row = get_task(view_, id).value_or(proto::TaskRow{});
    for (auto place : out_.jobs())
      named_.insert(parts_of(id, row).at(place));
    for (auto& ref : out_.pieces())
      if (auto piece = to_attempt_key(ref, 0).task;
          auto found = get_task(view_, piece))
        with_named_pieces_.insert(job_of(piece, *found));
    COPPICE_TRY(add_run({id, row, "", job_course::stays}, specs));
    std::ranges::sort(*out_.mutable_kept_jobs());
    if (num_refused_ > 1)
      refusal_ += ". In all, " + std::to_string(num_refused_)
                  + " such jobs have changed; --reuse '*' names them all";
    return num_refused_ == 0 ? result<>{ok()} : error{ec::conflict, refusal_};
  }

private:
  /// A job, or the run itself.
  struct reviewed {
    task_id id;
    const proto::TaskRow& row;
    /// JOB or JOB/JOB; empty for the outermost run.
    std::string path;
    /// What its dependencies, and the runs around it, cause.
    job_course course;
    /// It has an outcome that a plain retry keeps.
    bool has_finished = false;
  };

  result<> add_run(const reviewed& run, const run_versions& specs) {
    job_maker before{specs.before, to_string(run.id), max_payload_};
    job_maker now{specs.now, to_string(run.id), max_payload_};
    auto rules = COPPICE_TRY(now.rules());
    auto jobs = parts_of(run.id, run.row);
    if (rules.size() != jobs.count)
      return ok(); // A nested run that has never begun.
    const maker_pair makers{before, now, run.id, end_reader(view_, jobs)};
    std::vector<job_course> courses;
    auto first_moved = jobs.count;
    for (uint32_t i = 0; i < jobs.count; ++i) {
      auto& name = now.job(i).name();
      auto row = get_task(view_, jobs.at(i));
      auto course = job_course::restarts;
      if (row && row->round() >= run.row.job().anew()
          && row->wish() != proto::ANEW && !named_.contains(jobs.at(i))) {
        auto is_behind = run.course == job_course::restarts
                         || first_moved < rules[i].leading
                         || follows_rerun(now, i, rules[i], courses);
        const reviewed job{
          jobs.at(i), *row, run.path.empty() ? name : run.path + '/' + name,
          is_behind && !is_only() ? job_course::restarts : job_course::stays,
          has_finished(*row, rules[i])};
        COPPICE_TRY(add_job(job, makers, i));
        course = course_of(job);
      }
      courses.push_back(course);
      if (course != job_course::stays)
        first_moved = std::min(first_moved, i);
    }
    return ok();
  }

  result<> add_job(const reviewed& job, const maker_pair& makers,
                   uint32_t place) {
    auto& definition = makers.now.job(place);
    auto is_skipped = job.row.state() == proto::SKIPPED;
    if (is_skipped && job.row.reason() == proto::LEFT_OUT)
      return ok();
    auto has_keys = definition.task().reuse();
    auto is_checked = has_keys && !is_only();
    if (is_checked && job.row.state() == proto::SUCCEEDED)
      return recheck(job);
    auto is_run = !definition.flow().empty();
    auto has_results
      = job.has_finished || (job.row.job().succeeded() > 0 && !has_keys);
    auto changes = changes_of_job(view_, makers.run, job.id);
    if (!is_run && (!has_results || (changes.empty() && makers.agree(place))))
      return ok();
    size_t work = 0;
    auto make = [&](const job_maker& maker,
                    const std::vector<proto::SpecChange>& with) {
      auto made = maker.make(place, makers.read, work, with);
      return made ? std::move(made.value()) : made_spec{};
    };
    auto before = make(makers.before, changes);
    auto now = make(makers.now, {});
    auto what = changed_part(before, now, job.has_finished);
    if (job.has_finished && is_skipped)
      what = makers.has_other_rule(place) ? "condition" : "";
    else if (job.has_finished && !what.empty()
             && changed_part(make(makers.before, {}), now, true).empty())
      what.clear(); // Only `coppice change` has made it differ.
    if (!what.empty() && (is_checked || job.course == job_course::restarts))
      return job.has_finished ? recheck(job) : ok();
    if (!what.empty() && has_results)
      keep_or_refuse(job, what, before && now && has_same_shape(*before, *now));
    return is_run && before && now && !(job.has_finished && is_skipped)
             ? add_nested_run(job, {*before, *now})
             : ok();
  }

  result<> add_nested_run(const reviewed& job, const run_versions& specs) {
    auto known = out_.recheck_size();
    COPPICE_TRY(add_run(job, specs));
    return job.has_finished && out_.recheck_size() > known ? recheck(job)
                                                           : ok();
  }

  void keep_or_refuse(const reviewed& job, const std::string& what,
                      bool has_same_pieces) {
    auto can_keep = job.has_finished || has_same_pieces;
    auto is_named = is_named_to_keep(job.path);
    // A nested run that has finished may get another turn for its jobs.
    if (can_keep && is_named && (!job.has_finished || job.row.job().flow()))
      out_.add_kept_jobs(job.id.sequence);
    if (can_keep
        && (is_named || (request_.keep_progress() && !job.has_finished)))
      return;
    if (num_refused_++ > 0)
      return;
    refusal_ = "the job " + in_quotes(job.path) + " has finished"
               + (job.has_finished ? "" : " some work") + ", but its " + what
               + " has changed; add " + (is_only() ? "--only " : "--from ")
               + job.path.substr(0, job.path.find('/')) + " to run it again";
    if (can_keep)
      refusal_ += ", or --reuse " + job.path + " to keep its results";
  }

  result<> recheck(const reviewed& job) {
    assign_ref(*out_.add_recheck(), job.id);
    return ok();
  }

  /// Returns whether `--reuse` names a job, or a nested run around it.
  bool is_named_to_keep(const std::string& path) const {
    auto slash = path.rfind('/');
    return kept_names_.contains(path)
           || (slash == path.npos ? kept_names_.contains("*")
                                  : is_named_to_keep(path.substr(0, slash)));
  }

  bool is_only() const {
    return out_.how() == proto::ONLY_THESE;
  }

  job_course course_of(const reviewed& job) const {
    auto continues = !job.has_finished || with_named_pieces_.contains(job.id);
    return job.course == job_course::stays && continues ? job_course::continues
                                                        : job.course;
  }

  /// Returns whether a job starts from scratch because of its dependencies.
  /// With `each`, it keeps the pieces whose predecessors stay.
  static bool follows_rerun(const job_maker& maker, uint32_t place,
                            const run_graph::rule& rule,
                            const std::vector<job_course>& courses) {
    return std::ranges::any_of(rule.after, [&](uint32_t i) {
      auto is_each
        = std::ranges::contains(maker.job(place).each(), maker.job(i).name());
      return is_each ? courses[i] == job_course::restarts
                     : courses[i] != job_course::stays;
    });
  }

  static bool has_finished(const proto::TaskRow& x,
                           const run_graph::rule& rule) {
    if (x.wish() != proto::NO_WISH)
      return false;
    if (x.state() == proto::SKIPPED)
      return x.reason() == proto::LEFT_OUT || x.reason() == proto::NOT_NEEDED;
    return x.state() == proto::SUCCEEDED || rule.may_fail;
  }

  const table_view& view_;

  const proto::RetryLatestRequest& request_;

  size_t max_payload_;

  std::set<std::string> kept_names_;

  /// The jobs that `--from`, `--only` or a skip names, ...
  std::set<task_id> named_;

  /// ... and those of which it names pieces.
  std::set<task_id> with_named_pieces_;

  /// Describes the first job that prevents the retry.
  std::string refusal_;

  size_t num_refused_ = 0;

  proto::RetryCommand& out_;
};

} // namespace

result<> review_changed_jobs(const table_view& view,
                             const proto::RetryLatestRequest& x,
                             const run_versions& specs, size_t max_payload,
                             proto::RetryCommand& out) {
  for (auto& name : x.reuse())
    if (name != "*"
        && !std::ranges::contains(specs.now.flow().flow().jobs(),
                                  name.substr(0, name.find('/')),
                                  &proto::FlowJob::name))
      return error{ec::not_found, "it has no job " + in_quotes(name)};
  out.set_rechecks(true);
  return retry_review{view, x, max_payload, out}.run(specs);
}

} // namespace coppice
