// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/attempt_end.hpp"
#include "runtime/worker/checkpoint_transfer.hpp"
#include "runtime/worker/command_steps.hpp"
#include "runtime/worker/folder_rules.hpp"
#include "tests/cluster/worker/launcher.hpp"
#include "tests/cluster/worker/world.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace coppice::test::worker_simulation {

/// The EXEC_HOST of one incarnation: the real `command_steps`, with jobs that
/// take a random time and sometimes fail. It must outlive the world's events.
class exec_host : public process_observer {
public:
  using event_handler = std::function<void(const run_event&)>;

  exec_host(world& owner, launcher& processes, bool holds_exits,
            event_handler emit)
    : world_(owner),
      launcher_(processes),
      holds_exits_(holds_exits),
      emit_(std::move(emit)),
      to_launcher_(owner),
      from_launcher_(owner) {
    launcher_.connect(*this);
  }

  /// Ends the incarnation. Messages that are in flight to it are lost.
  void end() {
    is_alive_ = false;
    for (auto& [id, x] : std::exchange(commands_, {}))
      world_.history[x.start.key].was_interrupted = true;
  }

  // -- the EXECUTOR -----------------------------------------------------------

  void start(const worker_actions::start_run& what) {
    auto id = what.launch_id;
    commands_.emplace(id, command{what, {what, holds_exits_}});
    handle(id, [](auto& x, auto& step) { x.steps.on_start(step); });
    if (what.is_adopted)
      send_to_launcher([this, id] { launcher_.adopt(id); });
    tick(id);
  }

  /// Calls *f* with a command and a step, unless the command has ended.
  template <class F>
  void handle(uint64_t id, F f) {
    auto i = commands_.find(id);
    if (i == commands_.end())
      return;
    auto& x = i->second;
    command_step step{world_.now()};
    f(x, step);
    for (auto& action : step.actions)
      std::visit([&](auto& what) { perform(x, what); }, action);
    if (x.steps.phase() == command_phase::exit_held)
      world_.history[x.start.key].was_exit_held = true;
    if (x.steps.phase() == command_phase::ended)
      commands_.erase(i);
  }

  /// Whether a drain has reached this host. `is_drained` forbids all launches,
  /// and `is_regenerating` only those of commands that cannot be adopted.
  bool is_drained = false;
  /// Whether the node is being regenerated: only adoptable commands may start.
  bool is_regenerating = false;

  // -- the launcher -----------------------------------------------------------

  void on_started(uint64_t id) override {
    receive(id, [](auto& x, auto& step) { x.steps.on_started(step, 1); });
  }

  void on_named(uint64_t id, uint64_t checkpoint, bool is_replay) override {
    receive(id, [checkpoint, is_replay](auto& x, auto& step) {
      x.named = checkpoint;
      x.steps.on_checkpoint_named(step, is_replay);
    });
  }

  void on_exit(uint64_t id, const proto::CommandExited& how) override {
    receive(id,
            [how](auto& x, auto& step) { x.steps.on_exit(step, how, false); });
  }

private:
  /// The state of one simulated command.
  struct command {
    worker_actions::start_run start;
    command_steps steps;
    /// The newest checkpoint that the command has announced, and the checkpoint
    /// that the current job reads or stores.
    uint64_t named = 0;
    uint64_t job_checkpoint = 0;
    /// Number of finished jobs. Used to ignore a second end of the same job.
    uint64_t jobs_done = 0;
  };

  template <class F>
  void receive(uint64_t id, F f) {
    from_launcher_.send([this, id, f] { handle(id, f); });
  }

  void send_to_launcher(world::event f) {
    to_launcher_.send([this, f = std::move(f)] {
      if (is_alive_)
        f();
    });
  }

  void tick(uint64_t id) {
    world_.after(500ms, [this, id] {
      handle(id, [](auto& x, auto& step) { x.steps.on_tick(step); });
      if (commands_.contains(id))
        tick(id);
    });
  }

  // -- actions ----------------------------------------------------------------

  void perform(command& x, command_actions::launch&) {
    require(!is_drained && (!is_regenerating || x.start.note), 3,
            "a command is launched on a drained node", x.start.key);
    if (x.start.note) {
      *x.start.note->mutable_spec()->mutable_exec()->mutable_files()
        = x.start.spec->exec().files();
      *x.start.note->mutable_record() = x.steps.record();
    }
    send_to_launcher([this, start = x.start] { launcher_.launch(start); });
  }

  /// Gangs are left to the cluster simulation.
  void perform(command& x, command_actions::report_ready&) {
    require(false, 3, "an ordinary command waits for other ranks", x.start.key);
  }

  void perform(command& x, command_actions::stop_process& what) {
    send_to_launcher([this, id = x.start.launch_id, what] {
      launcher_.stop(id, what.grace, what.why);
    });
  }

  void perform(command& x, command_actions::begin_job& what) {
    if (what.job == command_job::read_checkpoint)
      x.job_checkpoint = x.named;
    else if (what.job != command_job::store_checkpoint)
      x.job_checkpoint = world_.next_checkpoint();
    if (what.job != command_job::read_checkpoint)
      report_progress(x);
    if (what.job == command_job::store_outputs)
      write_record(x, x.steps.record());
    if (what.is_cancelled)
      end_job(x, 0ms, true);
    else
      end_job(x, world_.duration(300ms, 15s), world_.fault(60));
  }

  void perform(command& x, command_actions::cancel_job&) {
    // The job may still succeed before it notices the cancellation.
    end_job(x, world_.chance.between(0ms, 50ms), true);
  }

  void perform(command& x, command_actions::check_fit&) {
    world_.after(world_.duration(50ms, 2s), [this, id = x.start.launch_id] {
      handle(id, [this](auto& y, auto& step) {
        y.steps.on_fit_checked(step, failure_if(world_.fault(200)),
                               world_.chance.permille(500));
      });
    });
  }

  void perform(command& x, command_actions::poll_files&) {
    world_.after(world_.duration(3ms, 50ms), [this, id = x.start.launch_id] {
      handle(id, [&](auto& y, auto& step) {
        y.steps.on_files_polled(
          step, std::vector<std::string>(launcher_.take_write(id), "state"));
      });
    });
  }

  void perform(command& x, command_actions::write_record&) {
    write_record(x, x.steps.record());
  }

  void perform(command& x, command_actions::remove_record&) {
    world_.records.erase(world_.history.first_of(x.start.key));
  }

  void perform(command& x, command_actions::write_request&) {
    launcher_.set_request(x.start.launch_id, true);
  }

  void perform(command& x, command_actions::remove_request&) {
    launcher_.set_request(x.start.launch_id, false);
  }

  void perform(command&, command_actions::write_note&) {}

  void perform(command&, command_actions::pause&) {}

  void perform(command& x, command_actions::set_timer& what) {
    world_.at(what.at, [this, id = x.start.launch_id] {
      handle(id, [](auto& y, auto& step) { y.steps.on_tick(step); });
    });
  }

  void perform(command& x, command_actions::emit& what) {
    if (auto* wait = std::get_if<run_delays_drain>(&what.event);
        wait && !wait->what.empty())
      world_.record("drain waits", x.start.key);
    emit_({x.start.key, std::move(what.event)});
  }

  // -- jobs -------------------------------------------------------------------

  /// Returns an error if *fails* is set.
  static std::optional<error> failure_if(bool fails) {
    if (fails)
      return error{ec::system_failure, "the job has failed"};
    return std::nullopt;
  }

  void report_progress(command& x) {
    command_step step{world_.now()};
    x.steps.on_job_progress(step, "working");
    for (auto& action : step.actions)
      perform(x, std::get<command_actions::emit>(action));
  }

  void end_job(command& x, milliseconds delay, bool fails) {
    world_.after(delay,
                 [this, id = x.start.launch_id, number = x.jobs_done, fails] {
                   handle(id, [&](auto& y, auto& step) {
                     if (y.jobs_done != number)
                       return;
                     ++y.jobs_done;
                     on_job_done(y, step, fails);
                   });
                 });
  }

  /// Reports the end of a simulated file transfer or read to the command.
  void on_job_done(command& x, command_step& step, bool fails) {
    world_.record(fails ? "job fails" : "job ends", x.start.key);
    auto failure = failed("bad_files", "the job has failed");
    switch (x.steps.job()) {
      case command_job::fetch_inputs:
        return fails ? x.steps.on_not_started(step, failure)
                     : x.steps.on_inputs_fetched(step, x.start.spec,
                                                 place_files(x));
      case command_job::read_checkpoint:
        return on_read(x, step, fails);
      case command_job::store_outputs:
        return x.steps.on_outputs_stored(step, fails ? std::optional{failure}
                                                     : std::nullopt);
      default:
        proto::StoredTree tree;
        tree.set_id(std::to_string(x.job_checkpoint));
        x.steps.on_checkpoint_stored(
          step, fails ? std::nullopt : std::optional{tree}, failure_if(fails));
    }
  }

  void write_record(command& x, const proto::FolderRecord& record) {
    if (record.work_id() != 0)
      world_.records[world_.history.first_of(x.start.key)] = record;
  }

  /// Simulates preparing an attempt's folder. Takes over the previous attempt's
  /// folder if its record allows that, and checks rule 9.
  command_origin place_files(command& x) {
    command_origin out{.record = x.steps.record()};
    const attempt_key previous{x.start.key.task, x.start.previous};
    auto found = world_.records.extract(world_.history.first_of(previous));
    if (found
        && reusable_part(found.mapped(), x.start.spec->exec(),
                         {.is_same_work = true})
             != folder_part::nothing) {
      auto& before = world_.history[previous];
      out.record = found.mapped();
      out.taken_over.emplace().set_attempt(previous.attempt);
      require(
        !before.has_failed || before.was_exit_held || before.was_interrupted, 9,
        "the files of a command that has failed are used", x.start.key);
      require(!out.record.has_success() || before.has_succeeded, 9,
              "a success is taken over that did not happen", x.start.key);
      // If this attempt is already stopped, the success stays recorded in the
      // folder for the next attempt.
      world_.history[x.start.key].has_succeeded = out.record.has_success();
      world_.history[x.start.key].has_missed_deadline |= x.steps.is_stopped();
      world_.record(out.record.has_success() ? "take outputs"
                                             : "take restart files",
                    x.start.key);
    }
    if (out.taken_over || resumes(x.start.spec->exec()))
      write_record(x, out.record);
    return out;
  }

  void on_read(command& x, command_step& step, bool fails) {
    if (fails)
      return x.steps.on_checkpoint_read(step, {}, {"it cannot be read"}, false);
    if (world_.chance.permille(250))
      return x.steps.on_checkpoint_read(step, {}, {}, true);
    auto bytes = std::to_string(x.job_checkpoint);
    if (world_.chance.permille(30))
      bytes.resize(checkpoint_chunk_bytes + 1, ' ');
    x.steps.on_checkpoint_read(step, std::move(bytes), {}, false);
  }

  world& world_;

  launcher& launcher_;

  bool holds_exits_;

  event_handler emit_;

  channel to_launcher_;

  channel from_launcher_;

  bool is_alive_ = true;

  std::map<uint64_t, command> commands_;
};

} // namespace coppice::test::worker_simulation
