// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace coppice {

/// Tells from the rows which pieces of a job need a turn. The *sources* of a
/// piece are the pieces with its number in the jobs of `each`. An object is
/// valid as long as its arguments are.
class piece_rules {
public:
  /// A job in `each`.
  struct source_job {
    task_id id;
    proto::TaskRow row;
  };

  /// @pre The job has `JobRow::has_turns`, and is leased.
  piece_rules(const table_view& view, const task_id& id,
              const proto::TaskRow& row, const proto::TaskSpec& spec);

  /// Returns the turn that a piece needs now, without its name and key if the
  /// piece may have to run. A piece needs one turn in each round of its job,
  /// and another whenever its sources have changed.
  std::optional<proto::PieceTurn> draft(uint32_t piece) const;

  const std::vector<source_job>& sources() const {
    return sources_;
  }

  bool have_sources_ended() const;

  /// Returns whether a later round of the run repeats a job in `each`. This job
  /// then gives no more turns, and that round decides on it again.
  bool is_abandoned() const;

  /// Returns why the job ends as skipped; unspecified if it does not.
  /// @pre It is abandoned, or its sources have ended.
  proto::Reason why_skipped() const;

private:
  /// Returns the attempt that did the work of a piece of *job*. It is empty if
  /// the piece has not succeeded, and `nullopt` if that is not known yet.
  std::optional<proto::WorkOrigin> origin_in(const source_job& job,
                                             uint32_t piece) const;

  /// Returns whether a piece of an earlier job is about to get another turn,
  /// because its own sources have changed.
  bool is_behind(const source_job& job, uint32_t piece) const;

  /// Adds a source to a turn, and skips the piece if the source requires that.
  /// @returns false if the outcome of the source is not known.
  bool add_source(size_t index, proto::PieceTurn& out) const;

  const table_view& view_;

  const proto::TaskRow& row_;

  const proto::TaskSpec& spec_;

  id_range pieces_;

  std::vector<source_job> sources_;

  /// With several sources: all jobs that it follows, directly or not, by their
  /// places. A piece must not mix old and new work of one sample.
  std::map<uint32_t, source_job> earlier_;
};

} // namespace coppice
