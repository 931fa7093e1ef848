// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A pipeline by sample, and what a fresh run of it gives. The property test and
// the cluster simulation share this model, which uses none of Coppice's rules.

#pragma once

#include "runtime/stable_hash.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice::test {

/// The contents of files, by path.
using file_texts = std::map<std::string, std::string>;

/// A command fails if it reads this value.
inline constexpr auto broken_value = "broken";

struct sample_row {
  /// The cell that names its file.
  std::string reads_path() const {
    return reads.empty() ? "" : "reads/" + name;
  }

  std::string item() const {
    return R"({"sample":")" + name + R"(","reads":")" + reads_path()
           + R"(","group":")" + group + R"(","note":")" + note + R"("})";
  }

  bool operator==(const sample_row&) const = default;

  std::string name;
  /// The content of its file; empty if it has none.
  std::string reads;
  std::string group;
  /// No command reads this cell.
  std::string note;
};

struct pipeline_job {
  bool is_split() const {
    return has_table || !each.empty();
  }

  bool operator==(const pipeline_job&) const = default;

  std::string name;
  /// An argument of its command.
  std::string version;
  bool has_table = false;
  bool reuses = false;
  bool takes_reference = false;
  bool takes_reads = false;
  bool takes_group = false;
  /// The earlier jobs that it waits for.
  std::set<std::string> after;
  /// Those of them that it follows piece by piece.
  std::set<std::string> each;
  /// Those of them whose outputs it gets.
  std::set<std::string> takes;
};

struct pipeline {
  /// Each job comes after those that it waits for.
  std::vector<pipeline_job> jobs;
  /// The order of *jobs* in the file.
  std::vector<size_t> file_order;
  std::vector<sample_row> rows;
  std::string reference;
  bool names_pieces = true;
  /// Any number of pieces may fail.
  bool tolerates_failures = false;
};

/// All that one process of a job or piece reads. Commands ignore what follows a
/// '#' in a value, so different work can give the same output.
struct step_work {
  std::string text(bool with_comments = true) const {
    auto cut = [&](const std::string& x) {
      return with_comments ? x : x.substr(0, x.find('#'));
    };
    auto out
      = job + ' ' + cut(version) + " sample=" + sample + " group=" + group;
    for (auto& [path, content] : files)
      out += ' ' + path + '=' + cut(content);
    return out;
  }

  bool fails() const {
    return text().contains(broken_value);
  }

  /// Returns what it writes to the file `out`.
  std::string output() const {
    return std::to_string(stable_hash(text(false)));
  }

  bool operator==(const step_work&) const = default;

  std::string job;
  std::string version;
  std::string sample;
  std::string group;
  file_texts files;
};

/// A piece, or a job without pieces, that starts in a fresh run.
struct model_step {
  struct predecessor {
    bool operator==(const predecessor&) const = default;

    std::string path;
    bool gives_files = false;
    bool is_each = false;
  };

  /// JOB or JOB/PIECE.
  std::string path;
  step_work work;
  /// What else decides on its reuse: the row of a piece without a name, and an
  /// input that gives it no file.
  std::string rest_of_key;
  bool reuses = false;
  /// It waits for a piece that fails, and each such attempt is in its key.
  bool awaits_failure = false;
  std::vector<predecessor> predecessors;
};

/// Runs a pipeline on paper.
class fresh_run {
public:
  fresh_run() = default;

  explicit fresh_run(const pipeline& x) {
    for (auto& job : x.jobs) {
      auto is_failed = [&](auto& name) { return failed_jobs_.contains(name); };
      if (std::ranges::any_of(job.after, is_failed))
        failed_jobs_.insert(job.name);
      if (std::ranges::any_of(job.after, [&](auto& name) {
            return is_failed(name) && !job.each.contains(name);
          }))
        continue;
      if (!job.is_split())
        add(x, job, {}, "");
      else
        for (size_t i = 0; i < x.rows.size(); ++i)
          add(x, job, x.rows[i],
              '/' + (x.names_pieces ? x.rows[i].name : std::to_string(i)));
    }
  }

  bool succeeds() const {
    return failed_jobs_.empty();
  }

  /// Each step comes after its predecessors.
  const std::vector<model_step>& steps() const {
    return steps_;
  }

  const model_step* find(const std::string& path) const {
    auto found = std::ranges::find(steps_, path, &model_step::path);
    return found == steps_.end() ? nullptr : &*found;
  }

  const model_step* find(const step_work& work) const {
    auto found = std::ranges::find(steps_, work, &model_step::work);
    return found == steps_.end() ? nullptr : &*found;
  }

  file_texts outputs() const {
    file_texts out;
    for (auto& x : steps_)
      if (!x.work.fails())
        out[x.path + "/out"] = x.work.output();
    return out;
  }

private:
  /// @param piece The end of the step's path.
  void add(const pipeline& x, const pipeline_job& job, const sample_row& row,
           const std::string& piece) {
    model_step step;
    step.path = job.name + piece;
    step.work
      = {job.name, job.version, row.name, job.takes_group ? row.group : "", {}};
    step.rest_of_key = job.is_split() && !x.names_pieces ? row.item() : "";
    step.reuses = job.reuses;
    if (job.takes_reference)
      step.work.files["reference"] = x.reference;
    if (job.takes_reads && row.reads.empty())
      step.rest_of_key += "no reads";
    else if (job.takes_reads)
      step.work.files[row.reads_path()] = row.reads;
    for (auto& name : job.each)
      if (auto* own = find(name + piece); !own || own->work.fails())
        return;
    for (auto& other : steps_) {
      auto& name = other.work.job;
      auto is_each = job.each.contains(name);
      step.awaits_failure |= job.after.contains(name) && other.work.fails()
                             && !is_each && !job.takes.contains(name);
      if (!job.after.contains(name) || other.work.fails()
          || (is_each && other.path != name + piece))
        continue;
      step.predecessors.push_back(
        {other.path, job.takes.contains(name), is_each});
      if (job.takes.contains(name))
        step.work.files[(is_each ? name : other.path) + "/out"]
          = other.work.output();
    }
    if (step.work.fails() && !(job.is_split() && x.tolerates_failures))
      failed_jobs_.insert(job.name);
    steps_.push_back(std::move(step));
  }

  std::vector<model_step> steps_;
  std::set<std::string> failed_jobs_;
};

/// Returns the jobs without `reuse` that differ between two versions. A retry
/// may refuse to keep them.
inline std::set<std::string> changed_plain_jobs(const pipeline& x,
                                                const pipeline& y) {
  std::set<std::string> out;
  for (size_t i = 0; i < x.jobs.size(); ++i)
    if (auto& job = y.jobs[i];
        !job.reuses
        && (job != x.jobs[i] || (job.is_split() && x.rows != y.rows)
            || (job.takes_reference && x.reference != y.reference)))
      out.insert(job.name);
  return out;
}

} // namespace coppice::test
