// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/run_graph.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Outcome of a job.
struct job_end {
  proto::TaskState state = proto::TASK_STATE_UNSPECIFIED;
  std::string result{};
  /// Why *result* is empty although the job reported one.
  std::string result_lost{};
  /// Id of the job.
  std::string id{};

  /// Reads the split in the job's stored spec, for the jobs that follow it with
  /// `each`. Null if the job has no pieces. The job need not have ended.
  std::function<proto::Split()> read_split{};

  /// Somebody has refused to approve it; *result* is then their reason.
  bool is_rejected = false;
};

/// Returns the outcome of a job by its index in the flow.
using job_end_reader = std::function<job_end(uint32_t, bool with_result)>;

/// Turns the jobs of a run into tasks when their turn comes.
class job_maker {
public:
  /// @param run Spec of the run, already checked.
  /// @param id Id of the run, for {{run}}.
  /// @param max_payload The option `task.max_payload`, in bytes.
  job_maker(proto::TaskSpec run, std::string id, size_t max_payload);

  job_maker(const job_maker&) = delete;

  job_maker& operator=(const job_maker&) = delete;

  /// Returns the rules of the jobs.
  /// @returns `invalid_argument` if the run is invalid or beyond the limits.
  result<std::vector<run_graph::rule>> rules() const;

  const proto::FlowJob& job(uint32_t place) const {
    return run_.flow().jobs(static_cast<int>(place));
  }

  const proto::FlowRun& run() const {
    return run_;
  }

  /// Returns the idempotency key of the run.
  const std::string& key() const {
    return key_;
  }

  /// Returns the spec of a job, or `nullopt` if its conditions do not hold.
  /// @param work Grows by the number of bytes handled, whatever the outcome.
  /// @param changes What users have changed in the job since its definition.
  /// @returns An error if a value is missing, too large, or makes no sense.
  result<std::optional<proto::TaskSpec>>
  make(uint32_t place, const job_end_reader& read, size_t& work,
       const std::vector<proto::SpecChange>& changes = {}) const;

  /// Fills in the placeholders of a change, as in the definition of a job.
  /// @param has_pieces The placeholders of pieces stay.
  result<> fill_change(proto::SpecChange& x, const job_end_reader& read,
                       bool has_pieces) const;

  /// Returns the result of the run; empty if it needs that of a job which has
  /// not succeeded.
  /// @returns `invalid_argument` if it needs a value that is lost.
  result<std::string> result_of_run(const job_end_reader& read) const;

private:
  class values;

  result<std::optional<proto::TaskSpec>> make_job(const proto::FlowJob& x,
                                                  const job_end_reader& read,
                                                  text_filler& with) const;

  result<bool> is_needed(const proto::FlowJob& x, text_filler& with) const;

  result<proto::TaskSpec> make_run(const proto::FlowJob& x,
                                   text_filler& with) const;

  result<proto::TaskSpec> make_task(const proto::FlowJob& x,
                                    const job_end_reader& read,
                                    text_filler& with) const;

  result<proto::Split> split_of(const proto::FlowJob& x,
                                const job_end_reader& read,
                                text_filler& with) const;

  /// Adds the ids of the jobs whose outputs are inputs, if they have any yet.
  void name_sources(const job_end_reader& read, proto::TaskFiles& x) const;

  /// Sets when the job may begin.
  result<> set_start(const proto::FlowJob& x, proto::TaskSpec& out) const;

  proto::FlowRun run_;

  std::string product_;

  proto::RunAs run_as_;

  int32_t priority_ = 0;

  std::string id_;

  std::string key_;

  /// Budget for the texts and conditions of one job.
  size_t max_bytes_;

  /// Encoded size of the run.
  size_t run_bytes_;

  flow_finder find_;

  /// Indexes of the jobs by name.
  std::map<std::string_view, uint32_t> places_;

  /// Jobs that others name in `each`.
  std::set<std::string_view> followed_;
};

/// Checks when a job may begin: "10m" after the jobs before it, or at "06:00".
result<> check_not_before(const std::string& text);

} // namespace coppice
