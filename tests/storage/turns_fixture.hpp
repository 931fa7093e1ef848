// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/file_rows.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/restore.hpp"
#include "tests/storage/machine.hpp"
#include "tests/storage/table_laws.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice::test {

/// Plays the leader of a run with three jobs. Checks the tables after each
/// command that it sends.
struct turns_fixture {
  using ref = proto::TaskRef;

  turns_fixture() {
    machine.enrol("n1", 1);
    start_run();
  }

  /// Starts another run, to which the other functions refer from then on.
  void start_run() {
    auto x = test::machine::item();
    x.set_jobs(3);
    run = machine.submit(x).id();
  }

  static std::string tree(char digit) {
    return 't' + std::string(64, digit);
  }

  // -- jobs -------------------------------------------------------------------

  /// Returns the turn of a job in the run's current round.
  /// @param pieces Number of pieces, which get turns; 0: it is not split.
  proto::SubmitCommand::Item job_turn(uint32_t place, uint32_t pieces = 0) {
    proto::TaskSpec spec;
    spec.set_kind("noop");
    spec.mutable_retry()->set_attempts(1);
    auto x = test::machine::item();
    if (pieces > 0) {
      spec.mutable_split()->set_count(pieces);
      auto& input = *spec.mutable_exec()->mutable_files()->add_inputs();
      input.set_job("earlier");
      input.set_is_each(true);
      x.set_pieces(pieces);
      x.set_has_turns(true);
    }
    x.set_spec(spec.SerializeAsString());
    auto& turn = *x.mutable_turn();
    turn.set_run(run.sequence());
    turn.set_round(row(run).attempt());
    turn.set_job(place);
    turn.set_changes(changes);
    return x;
  }

  proto::SubmitOutcome::Item submit(const proto::SubmitCommand::Item& x) {
    proto::Command command;
    *command.mutable_submit()->add_items() = x;
    return apply(command).submit().items(0);
  }

  ref begin_job(uint32_t place, uint32_t pieces, uint32_t may_fail = 0) {
    auto x = job_turn(place, pieces);
    x.set_may_fail(may_fail);
    return submit(x).id();
  }

  // -- pieces -----------------------------------------------------------------

  /// Returns a turn that queues a piece with the name "sNUMBER".
  static proto::PieceTurn turn(uint32_t number, const std::string& key = "") {
    proto::PieceTurn x;
    x.set_piece(number);
    x.set_name("s" + std::to_string(number));
    if (!key.empty())
      x.mutable_work()->mutable_key()->set_id(key);
    return x;
  }

  static proto::PieceTurn reusing(proto::PieceTurn x, const ref& from) {
    *x.mutable_work()->mutable_reuse_from() = from;
    return x;
  }

  static proto::PieceTurn skipping(proto::PieceTurn x, proto::Reason why) {
    x.set_skipped(why);
    return x;
  }

  /// Adds a source that the attempt with this number has made.
  static proto::PieceTurn following(proto::PieceTurn x, uint32_t attempt,
                                    const std::string& outputs = "") {
    auto& source = *x.mutable_work()->add_sources();
    source.set_job("earlier");
    source.set_tree(outputs);
    source.mutable_origin()->set_attempt(attempt);
    return x;
  }

  proto::PieceTurnsCommand::Job
  decision(const ref& job, const std::vector<proto::PieceTurn>& turns) const {
    proto::PieceTurnsCommand::Job x;
    *x.mutable_id() = job;
    x.set_round(row(job).attempt());
    x.mutable_turns()->Assign(turns.begin(), turns.end());
    return x;
  }

  proto::PieceTurnsCommand::Job last_decision(const ref& job) const {
    auto x = decision(job, {});
    x.set_is_last(true);
    x.set_piece_changes(row(job).job().piece_changes());
    return x;
  }

  /// Returns whether nothing was refused.
  bool propose(const proto::PieceTurnsCommand::Job& x) {
    proto::Command command;
    *command.mutable_piece_turns()->add_jobs() = x;
    auto out = apply(command).piece_turns().jobs(0);
    return !out.has_error() && out.refused().empty();
  }

  bool decide(const ref& job, const std::vector<proto::PieceTurn>& turns) {
    return propose(decision(job, turns));
  }

  proto::TaskState end_job(const ref& job) {
    propose(last_decision(job));
    return row(job).state();
  }

  // -- workers and users ------------------------------------------------------

  void lease(const ref& id) {
    demand(machine.lease(id, last_number(row(id)) + 1).granted(), "it waits");
  }

  /// Ends an attempt, which is leased first if necessary. A success stores
  /// *outputs*, and has the result "r".
  void finish(const ref& id, proto::TaskState state,
              const std::string& outputs = tree('a'),
              const std::string& warning = "") {
    if (row(id).state() != proto::LEASED)
      lease(id);
    auto end = test::machine::ending(id, row(id).attempt(), state);
    end.set_warning(warning);
    proto::Command command;
    if (state == proto::SUCCEEDED) {
      auto& x = *command.mutable_attach_files();
      x.set_id(to_string(test::machine::key(id)));
      x.set_attempt(end.attempt());
      x.mutable_tree()->set_id(outputs);
      apply(command);
      end.set_result("r");
    }
    *command.mutable_finish()->add_items() = end;
    apply(command);
  }

  void succeed(const ref& id, const std::string& outputs = tree('a')) {
    finish(id, proto::SUCCEEDED, outputs);
  }

  /// @returns Why it was refused; empty if it was not.
  std::string retry(const ref& id, bool fresh = false) {
    proto::Command command;
    *command.mutable_retry()->add_ids() = id;
    command.mutable_retry()->set_fresh(fresh);
    return apply(command).retry().items(0).error().message();
  }

  /// Ends the run's round, unless a job has not ended.
  void end_run(proto::TaskState state) {
    machine.finish(run, row(run).attempt(), state, "");
  }

  void next_round() {
    end_run(proto::FAILED);
    demand(retry(run).empty(), "the run has ended");
  }

  void remove_outputs(const ref& id) {
    proto::Command command;
    auto& x = *command.mutable_remove_outputs();
    x.set_id(to_string(test::machine::key(id)));
    x.add_tasks(x.id());
    demand(!apply(command).files().has_error(), "the run has ended");
  }

  void restore() {
    state_machine::restore_terms terms;
    terms.now_ms = machine.now_ms + 1'000;
    terms.lineage = 1;
    machine.edit([&](table_view& view) {
      state_machine::restoration x{terms};
      x.begin(view);
      x.go_on(view, 1'000);
    });
  }

  proto::Outcome apply(const proto::Command& x) {
    ++machine.now_ms;
    outcome = machine.run(x);
    machine.read([](const table_view& view) {
      table_laws{}.check_bookings(view);
      check_work_laws(view);
      return 0;
    });
    return outcome;
  }

  // -- properties -------------------------------------------------------------

  proto::TaskRow row(const ref& id) const {
    return machine.row(id);
  }

  ref piece(const ref& job, uint32_t number) const {
    return test::machine::ref(
      parts_of(test::machine::key(job), row(job)).at(number));
  }

  proto::WorkRow work(const ref& id) const {
    return machine.read(
      [&](auto& view) { return get_work(view, test::machine::key(id)); });
  }

  proto::TaskFilesRow files(const ref& id) const {
    return machine.read(
      [&](auto& view) { return get_task_files(view, test::machine::key(id)); });
  }

  /// Returns the sequence number of the task that is found; 0 if there is none.
  uint64_t reusable(const std::string& key, uint32_t product = 1) const {
    return machine.read([&](auto& view) {
      return find_reusable(view, product, key).value_or(task_id{}).sequence;
    });
  }

  uint64_t named(const ref& job, const std::string& name) const {
    return machine.read([&](auto& view) {
      return find_piece(view, test::machine::key(job), name)
        .value_or(task_id{})
        .sequence;
    });
  }

  test::machine machine;

  ref run;

  /// Of the last command that was sent with `apply`.
  proto::Outcome outcome;

  /// Number of changes that users have made.
  uint64_t changes = 0;
};

} // namespace coppice::test
