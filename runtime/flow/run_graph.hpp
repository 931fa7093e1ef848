// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace coppice {

/// State of a job of a run, as in the tables.
struct job_record {
  /// Unspecified until its turn has come.
  proto::TaskState state = proto::TASK_STATE_UNSPECIFIED;
  proto::Reason reason = proto::REASON_UNSPECIFIED;
  /// Last round of the run that decided on it.
  uint32_t round = 0;
  /// What users have asked of it since.
  proto::JobWish wish = proto::NO_WISH;
  /// An earlier round in which it ended with the same outputs and result; 0 if
  /// there is none.
  uint32_t same_since = 0;
  /// Whether *same_since* may be set when it ends.
  bool is_compared = false;
  /// The round in which it got its pieces, if those have turns.
  uint32_t pieces_round = 0;

  /// Returns the round in which it last counted as run.
  uint32_t last_run() const {
    return same_since != 0 ? same_since : round;
  }

  bool operator==(const job_record&) const = default;
};

/// State of the run itself, as in the tables.
struct run_record {
  uint32_t round = 1;
  /// Last round that began from scratch.
  uint32_t anew = 0;
  /// Whether only jobs run that users want to run again.
  bool only = false;
  bool cancelled = false;
  /// Whether jobs that always run are cancelled as well.
  bool cancelled_now = false;
};

/// What to do with a job whose turn has come.
struct job_decision {
  uint32_t job = 0;
  /// Why it is skipped; unspecified if its rule holds.
  proto::Reason skipped = proto::REASON_UNSPECIFIED;
  /// Whether it begins from scratch, and not where it was.
  bool anew = true;

  bool operator==(const job_decision&) const = default;
};

/// Decides which jobs of a run have their turn, based on the outcome of those
/// before them. The order in which jobs end makes no difference. The cost of a
/// change grows with the number of jobs behind it.
///
/// A job is up to date, as in `make`, if it ended well, and all before it are
/// up to date and from no later round. Only others are decided on again.
///
/// A job with `each` gets its turn as soon as those jobs have begun.
class run_graph {
public:
  /// Rule of a job. Jobs are ordered: each comes after those it waits for.
  struct rule {
    std::vector<uint32_t> after;
    proto::RunIf run_if = proto::ALL_SUCCEEDED;
    bool may_fail = false;
    /// It also waits for this many jobs from the first on. All later jobs have
    /// the same number, and those jobs themselves have 0.
    uint32_t leading = 0;
    /// The jobs in *after* whose pieces it follows, in the order of `each`.
    std::vector<uint32_t> each{};
    /// A job before it counts as rerun even if it ends with the same outputs.
    bool has_attempts_in_key = false;
  };

  explicit run_graph(std::vector<rule> rules);

  // -- modifiers --------------------------------------------------------------

  /// Starts over from the state in the tables.
  /// @param records One for each job.
  void begin(const run_record& run, std::vector<job_record> records);

  /// Records what the tables say about a job.
  void change(uint32_t job, const job_record& x);

  /// Returns up to *limit* jobs whose turn it is. Each is returned once, until
  /// `change` is called for it.
  std::vector<job_decision> decide(size_t limit);

  // -- properties -------------------------------------------------------------

  /// Returns whether all jobs have ended.
  bool has_ended() const {
    return open_ == 0;
  }

  /// Returns whether any job runs, waits, or has had its turn in this round.
  bool has_begun() const {
    return begun_ > 0;
  }

  /// Returns the jobs whose failure fails the run.
  std::vector<uint32_t> failed() const;

  const job_record& record(uint32_t job) const {
    return nodes_[job].record;
  }

  const rule& rule_of(uint32_t job) const {
    return nodes_[job].what;
  }

  /// Returns whether another job names this one in `each`.
  bool is_followed(uint32_t job) const {
    return nodes_[job].is_followed;
  }

  /// Returns the first *limit* jobs that follow *job* with `each`, directly or
  /// not. A job with several jobs in `each` belongs to the last of them.
  std::vector<uint32_t> later_steps(uint32_t job, size_t limit) const;

  size_t size() const {
    return nodes_.size();
  }

private:
  /// How a job counts for those behind it.
  enum class standing : uint8_t { undecided, live, good, bad, unneeded };

  struct node {
    rule what;
    std::vector<uint32_t> followers;
    job_record record;
    standing now = standing::undecided;
    /// Whether it is up to date, as defined for the class.
    bool up_to_date = false;
    bool is_followed = false;
    /// Number of jobs before it, by standing.
    std::array<uint32_t, 5> before{};
  };

  /// Totals of the leading jobs. They replace an edge from each of these to
  /// each other job.
  struct totals {
    std::array<int, 5> standings{};
    int outdated = 0;
    /// Number of jobs by round, without zeros.
    std::map<uint32_t, int> rounds;
    /// The last round that has decided on any of them.
    uint32_t last_turn = 0;
  };

  /// All that the rules need to know about the leading jobs.
  struct summary {
    /// Whether any of them has a standing; live ones count as undecided.
    std::array<bool, 5> any{};
    bool up_to_date = true;
    uint32_t last_round = 0;
    uint32_t last_turn = 0;

    bool operator==(const summary&) const = default;
  };

  /// Adds a job to the totals or subtracts it, if it is a leading one.
  void tally(uint32_t job, int sign);

  /// Returns a summary of the leading jobs that *x* waits for.
  summary leaders_of(const node& x) const;

  /// Returns whether *x* waits for a job with this standing.
  bool follows(const node& x, standing what) const;

  /// Judges a job again.
  /// @returns whether that changed anything.
  bool update(uint32_t job);

  bool is_up_to_date(const node& x) const;

  standing judge(const node& x) const;

  /// Returns how *x* counts if its record is still valid.
  static standing face_value(const node& x);

  /// Changes the standing of *x*.
  void settle(node& x, standing now);

  /// Checks whether it is the turn of a job.
  void review(uint32_t job);

  /// Returns whether the rule of *x* is decided, and how.
  bool is_decided(const node& x, job_decision& out) const;

  /// Returns whether all jobs before *x* have ended, apart from those in its
  /// `each` that have begun.
  bool is_wait_over(const node& x) const;

  bool goes_on(const node& x) const;

  bool is_begun(const job_record& x) const;

  run_record run_;

  std::vector<node> nodes_;

  totals leaders_;

  /// Jobs whose turn it is.
  std::set<uint32_t> ready_;

  /// Number of jobs that have not ended.
  size_t open_ = 0;

  size_t begun_ = 0;
};

} // namespace coppice
