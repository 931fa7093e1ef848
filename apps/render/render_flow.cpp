// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render_flow.hpp"

#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace coppice {

namespace {

/// Runs with more jobs are not drawn completely.
constexpr size_t most_drawn = 40;

constexpr size_t longest_note = 80;

/// A longer chain of jobs continues at the left margin.
constexpr size_t deepest_drawn = 40;

/// A job as it is drawn: after all jobs that it waits for.
struct drawn_job {
  std::string name;
  std::vector<size_t> after;
  proto::RunIf run_if = proto::ALL_SUCCEEDED;
  /// It also waits for this many jobs from the first on.
  size_t leading = 0;

  size_t count_before() const {
    return leading + after.size();
  }

  size_t before(size_t i) const {
    return i < leading ? i : after[i - leading];
  }
};

const char* rule_text(proto::RunIf x) {
  switch (x) {
    case proto::NONE_FAILED:
      return "if none failed";
    case proto::ANY_SUCCEEDED:
      return "if one succeeded";
    case proto::ANY_FAILED:
      return "if one failed";
    case proto::ALL_ENDED:
      return "whatever their outcome";
    case proto::ALWAYS:
      return "always";
    default:
      return "";
  }
}

/// Places each job below the last one that it waits for.
class job_tree {
public:
  explicit job_tree(std::vector<drawn_job> jobs) : jobs_(std::move(jobs)) {
    below_.resize(jobs_.size());
    depths_.resize(jobs_.size());
    for (size_t i = 0; i < jobs_.size(); ++i) {
      auto n = jobs_[i].count_before();
      if (n == 0 || follows_all(i))
        continue;
      if (auto above = jobs_[i].before(n - 1); depths_[above] < deepest_drawn) {
        depths_[i] = depths_[above] + 1;
        below_[above].push_back(i);
      }
    }
  }

  /// Calls *fun* with each job and its indented name.
  template <class F>
  void for_each(F fun) const {
    for (size_t i = 0; i < jobs_.size(); ++i)
      if (!stands_below(i))
        visit(i, fun);
  }

  /// Describes what the tree omits: other jobs to wait for, and the rule.
  std::string note(size_t at) const {
    auto& job = jobs_[at];
    std::string out;
    if (follows_all(at)) {
      out = "after all others";
    } else {
      auto n = job.count_before() - (stands_below(at) ? 1 : 0);
      auto* lead = stands_below(at) ? "also after " : "after ";
      for (size_t i = 0; i < n && out.size() <= longest_note; ++i)
        out += (i == 0 ? lead : ", ") + jobs_[job.before(i)].name;
    }
    std::string rule = rule_text(job.run_if);
    return clip(out + (out.empty() || rule.empty() ? "" : ", ") + rule,
                longest_note);
  }

private:
  bool stands_below(size_t at) const {
    return depths_[at] > 0;
  }

  bool follows_all(size_t at) const {
    auto n = jobs_[at].count_before();
    return n >= 3 && n + 1 >= jobs_.size();
  }

  template <class F>
  void visit(size_t at, F& fun) const {
    auto depth = depths_[at];
    auto indent = depth == 0 ? "" : std::string((depth - 1) * 3, ' ') + "+- ";
    fun(at, indent + jobs_[at].name);
    for (auto next : below_[at])
      visit(next, fun);
  }

  std::vector<drawn_job> jobs_;

  std::vector<std::vector<size_t>> below_;

  std::vector<size_t> depths_;
};

job_tree tree_of(const std::vector<proto::Task>& jobs) {
  std::map<std::string, size_t> places;
  for (size_t i = 0; i < jobs.size(); ++i)
    places.emplace(jobs[i].id(), i);
  std::vector<drawn_job> out;
  for (auto& x : jobs) {
    auto& job = out.emplace_back(drawn_job{x.name(), {}, x.run_if()});
    for (auto& id : x.after())
      if (auto place = places.find(id); place != places.end())
        job.after.push_back(place->second);
  }
  return job_tree{std::move(out)};
}

bool is_live(const proto::Task& x) {
  return x.state() == proto::RUNNING || x.state() == proto::LEASED;
}

std::string joined_notes(const std::string& x, const std::string& y) {
  return x + (x.empty() || y.empty() ? "" : "; ") + y;
}

/// Explains the state of a job.
std::string note_of(const proto::Task& x, const job_tree& tree, size_t at) {
  if (!x.cause().empty())
    return x.cause();
  if (x.has_error() && !x.has_approval())
    return render_error(x.error());
  if (x.state() == proto::SUCCEEDED)
    return joined_notes(
      x.has_pieces() ? render_piece_counts(x) : reason_text(x),
      (x.result_lost().empty() ? "" : "result ") + result_note(x));
  if (x.has_wait())
    return x.wait().text();
  if (is_live(x))
    return x.progress().message();
  if (x.reason() == proto::AFTER_OTHERS)
    return tree.note(at);
  return joined_notes(reason_text(x), render_piece_counts(x));
}

std::string warnings_text(const std::vector<proto::Task>& jobs) {
  constexpr size_t max_shown = 10;
  std::string out;
  size_t n = 0;
  for (auto& x : jobs)
    if (!x.warning().empty() && n++ < max_shown)
      out += printable("warning: " + x.name() + ": " + x.warning()) + '\n';
  if (n > max_shown)
    out += std::to_string(n - max_shown) + " more jobs have warnings\n";
  return out;
}

std::vector<std::string> row_of(const proto::Task& x, const std::string& name,
                                const std::string& note, unix_ms now) {
  auto percent = render_percent(percent_of(x));
  auto done = x.state() == proto::SUCCEEDED ? percent
              : is_live(x) ? render_bar(percent_of(x), 12) + " " + percent
                           : "";
  if (x.pieces().failed() > 0 && !is_live(x))
    done = std::to_string(x.pieces().failed()) + " of "
           + std::to_string(x.pieces().count()) + " pieces failed";
  return {name, shown_state(x), done, render_took(x, now),
          x.cause().empty() ? clip(printable(note), longest_note) : note};
}

/// Counts the jobs that are not shown.
std::string rest_text(const std::map<std::string, size_t>& left) {
  auto out = join(left, ", ", [](auto& x) {
    return std::to_string(x.second) + " " + x.first;
  });
  return out.empty() ? "" : "Not shown: " + out + "\n";
}

std::string parameters_text(const flow_parameters& xs) {
  return xs.empty() ? "" : "  " + render_parameters(xs, "  ");
}

std::string what_it_runs(const proto::FlowJob& x) {
  if (!x.flow().empty())
    return "flow " + x.flow();
  auto& task = x.task();
  return task.has_exec() ? exec_text(task.exec()) : task.kind();
}

/// Adds `each`, `piece_name` and `reuse` to the note of a job.
std::string with_piece_notes(std::string note, const proto::FlowJob& x) {
  auto add = [&](const std::string& text) {
    note += (note.empty() ? "" : ", ") + printable(text);
  };
  if (!x.each().empty())
    add("for each piece of " + join(x.each(), " and "));
  if (auto& name = x.task().split().piece_name(); !name.empty())
    add("pieces named " + name);
  if (x.task().reuse())
    add("reuse");
  return note;
}

} // namespace

std::string render_flows(const proto::FlowsReply& x, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  std::string failures;
  for (auto& item : x.flows()) {
    auto& row = item.definition();
    rows.push_back({row.flow().name(), std::to_string(item.jobs()),
                    std::to_string(row.revision()),
                    render_age(row.changed_ms(), now) + " ago"});
    add_last_run(item.last(), rows.back());
    failures += render_last_failure(row.flow().name(), item.last());
  }
  return render_table(
           {"FLOW", "JOBS", "REVISION", "CHANGED", "LAST", "ENDED", "TOOK"},
           rows, {"CHANGED", "REVISION"})
         + (failures.empty() ? "" : "\n" + failures);
}

std::string render_flow(const proto::DefinitionRow& x, unix_ms now) {
  auto& flow = x.flow();
  auto out = printable(flow.name()) + "  revision "
             + std::to_string(x.revision()) + ", changed "
             + render_age(x.changed_ms(), now) + " ago"
             + (x.owner().empty() ? "" : ", owner " + printable(x.owner()))
             + parameters_text(flow.parameters()) + "\n\n";
  auto plan = order_jobs(flow);
  if (!plan)
    return out + printable(plan.error().message) + "\n";
  std::vector<drawn_job> jobs;
  for (auto& job : plan.value().jobs)
    jobs.push_back({flow.jobs(job.place).name(),
                    {job.after.begin(), job.after.end()},
                    flow.jobs(job.place).run_if(),
                    job.leading});
  job_tree tree{std::move(jobs)};
  std::vector<std::vector<std::string>> rows;
  tree.for_each([&](size_t at, const std::string& name) {
    auto& job = flow.jobs(plan.value().jobs[at].place);
    rows.push_back({name, clip(printable(what_it_runs(job)), longest_note),
                    with_piece_notes(tree.note(at), job)});
  });
  return out + render_table({"JOB", "RUNS", "NOTE"}, rows);
}

std::string render_run(const proto::Task& run,
                       const std::vector<proto::Task>& jobs, unix_ms now) {
  auto begin = run.began_ms() != 0 ? run.began_ms() : run.submitted_ms();
  auto end = has_ended(run.state()) ? run.changed_ms() : now;
  auto ended
    = run.jobs().succeeded() + run.jobs().failed() + run.jobs().skipped();
  auto percent = percent_of(run);
  auto time = render_own_time(run);
  auto out
    = printable(run.product() + "/" + run.name()) + " " + run.id()
      + (time.empty() ? "" : " for " + time) + "  " + render_standing(run, now)
      + (has_ended(run.state()) ? " after " : " for ")
      + render_duration(end - begin)
      + parameters_text(run.spec().flow().parameters()) + "\n"
      + render_bar(percent, 22) + " " + render_percent(percent) + "  "
      + std::to_string(ended) + " of " + std::to_string(jobs.size())
      + " jobs have ended\n"
      + (run.cause().empty() ? "" : printable(run.cause()) + "\n") + "\n";
  auto tree = tree_of(jobs);
  std::vector<std::vector<std::string>> rows;
  std::map<std::string, size_t> left;
  tree.for_each([&](size_t at, const std::string& name) {
    auto& job = jobs[at];
    auto is_shown = jobs.size() <= most_drawn || is_live(job)
                    || job.has_approval() || job.reason() == proto::REJECTED
                    || job.state() == proto::FAILED
                    || job.state() == proto::TIMED_OUT;
    if (is_shown)
      rows.push_back(row_of(job, jobs.size() <= most_drawn ? name : job.name(),
                            note_of(job, tree, at), now));
    else
      ++left[shown_state(job)];
  });
  return out
         + (rows.empty()
              ? ""
              : render_table({"JOB", "STATE", "DONE", "TOOK", "NOTE"}, rows))
         + rest_text(left) + warnings_text(jobs);
}

} // namespace coppice
