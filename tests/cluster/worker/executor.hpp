// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/worker/attempt_runner.hpp"
#include "runtime/worker/manager_session.hpp"
#include "tests/cluster/worker/exec_host.hpp"
#include "tests/cluster/worker/launcher.hpp"
#include "tests/cluster/worker/manager.hpp"
#include "tests/cluster/worker/world.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace coppice::test::worker_simulation {

/// The state that survives restarts of the node's process.
struct machine {
  static constexpr uint32_t slots = 3;

  explicit machine(world& owner)
    : env(owner),
      leader(owner),
      processes(owner, slots),
      holds_exits(owner.chance.permille(300)),
      is_exclusive(owner.chance.permille(100)),
      term_grace(owner.chance.between(500ms, 5s)),
      stop_budget(owner.chance.between(6s, 20s)) {}

  /// The simulation that this machine is a part of.
  world& env;
  manager leader;
  launcher processes;
  /// Whether the handling of exits is deferred; see `command_phase::exit_held`.
  bool holds_exits;
  /// Whether all commands are exclusive.
  bool is_exclusive;
  /// How long a command may take to exit after SIGTERM.
  milliseconds term_grace;
  /// How long the node may take to stop.
  milliseconds stop_budget;
  std::vector<attempt_end> saved_ends;
  uint64_t last_launch_id = 0;
  /// No manager can be reached before this time.
  time_point offline_until;
};

/// The EXECUTOR of one incarnation: the real `attempt_runner` and
/// `manager_session`, joined to the rest by channels. It must outlive the
/// world's events.
class executor {
public:
  explicit executor(machine& owner)
    : machine_(owner),
      world_(owner.env),
      runner_(runner_settings()),
      session_(session_settings(), runner_),
      host_(world_, owner.processes, owner.holds_exits,
            [this](auto& x) { from_host(x); }) {
    auto commands = owner.processes.kept();
    for (auto& x : commands)
      pool_->occupy(x.booked());
    handle([&] { session_.start(step_, commands); });
    tick();
  }

  // -- faults and orders ------------------------------------------------------

  void on_orders(const proto::StopAttempts& x) {
    from_tracker_.send(
      [this, x] { handle([&] { runner_.on_stop_orders(step_, x); }); });
  }

  void lose_connection() {
    world_.record("lose connection");
    open_connection_ = 0;
    world_.after(world_.duration(50ms, 3s), [this, connection
                                                   = session_.connection()] {
      answer(connection, [this] { session_.on_failure(step_, "it was lost"); });
    });
  }

  /// @param is_restart Whether the next incarnation adopts commands.
  void shut_down(bool is_restart) {
    if (session_.is_shutting_down())
      return;
    world_.record(is_restart ? "restart" : "shut down");
    step_.is_restarting = is_restart;
    handle([this] { session_.shut_down(step_); });
    world_.after(machine_.stop_budget - 1s, [this] { mark_deadline_missed(); });
    world_.after(max_shutdown() + 1s,
                 [this] { require(!is_alive_, 1, "a shutdown does not end"); });
  }

  void crash() {
    world_.record("crash");
    end(true);
  }

  bool is_alive() const {
    return is_alive_;
  }

  /// Returns whether no attempt, unacknowledged end or occupied slot is left.
  bool is_empty() const {
    return runner_.attempts().empty()
           && runner_.table().running() + runner_.table().finished() == 0
           && has_all_slots();
  }

private:
  // -- settings ---------------------------------------------------------------

  runner_options runner_settings() {
    pool_->join();
    runner_options x;
    x.slots = machine::slots;
    x.pool = pool_;
    x.kinds["noop"];
    x.kinds["exec"].set_exclusive(machine_.is_exclusive);
    x.kinds_with_folder = {"exec"};
    x.next_launch_id = [this] { return ++machine_.last_launch_id; };
    auto adopted = machine_.processes.kept();
    for (auto& [first, record] : world_.records) {
      auto key = world_.history.last_of(first);
      if (std::ranges::none_of(adopted, [&](auto& y) {
            return to_attempt_key(y.note.ref()) == key;
          }))
        x.folders[key.task] = {key.attempt, !record.is_saved()};
    }
    x.term_grace = machine_.term_grace;
    x.stop_budget = machine_.stop_budget;
    return x;
  }

  session_options session_settings() {
    session_options x;
    x.saved_ends = machine_.saved_ends;
    x.max_shutdown = max_shutdown();
    return x;
  }

  /// Returns the longest time that a shutdown may take.
  milliseconds max_shutdown() const {
    return std::max(machine_.stop_budget, machine_.term_grace + 5s);
  }

  // -- steps ------------------------------------------------------------------

  template <class F>
  void handle(F f) {
    if (!is_alive_)
      return;
    step_.now = world_.now();
    step_.boot_time = step_.now.time_since_epoch();
    step_.wall_ms = step_.boot_time / 1ms;
    f();
    for (auto& [key, x] : runner_.attempts())
      if (x.abandoned)
        world_.history[key].is_abandoned = true;
    for (auto& action : std::exchange(step_.actions, {}))
      std::visit([this](auto& x) { this->perform(x); }, action);
  }

  void tick() {
    world_.after(session_.tick_interval(), [this] {
      handle([this] { session_.on_tick(step_); });
      if (!is_alive_)
        return;
      check_requests();
      tick();
    });
  }

  /// Ends the node process. Its commands survive if *keeps_commands* is set.
  void end(bool keeps_commands) {
    is_alive_ = false;
    open_connection_ = 0;
    host_.end();
    machine_.processes.lose_node(keeps_commands);
  }

  // -- rules ------------------------------------------------------------------

  /// Returns whether every slot is free.
  bool has_all_slots() const {
    return pool_->taken(true) == 0 && pool_->taken(false) == 0;
  }

  /// Marks all current attempts as having missed the deadline to stop.
  void mark_deadline_missed() {
    if (is_alive_)
      for (auto& [key, x] : runner_.attempts())
        world_.history[key].has_missed_deadline = true;
  }

  /// Checks rule 6: no eviction or checkpoint request outlives its cause.
  void check_requests() {
    for (auto& [key, x] : runner_.attempts()) {
      require(is_drained_ || !x.evictions.contains(proto::NODE_DRAINED), 6,
              "a drain outlives its release", key);
      if (x.is_working() && x.evictions.empty())
        to_host([this, k = key, id = launch_ids_.at(key)] {
          require(!machine_.processes.has_request(id), 6,
                  "a request outlives its last eviction", k);
        });
    }
  }

  /// Checks that an attempt's reported end never changes, and is not reported
  /// again after its acknowledgement.
  void check_ends(const proto::Report& report) {
    for (auto& end : report.finishes()) {
      auto key = to_attempt_key(end.id(), end.attempt());
      auto text = end.SerializeAsString();
      require(reported_.try_emplace(key, text).first->second == text, 1,
              "an attempt is reported twice", key);
    }
  }

  void on_ack(const proto::Report& report, const proto::ReportAck& ack,
              std::chrono::nanoseconds sent) {
    for (auto& end : report.finishes())
      reported_[to_attempt_key(end.id(), end.attempt())] = "acknowledged";
    if (ack.drain() == proto::STOP_ATTEMPTS)
      mark_deadline_missed();
    is_drained_ = ack.drain() != proto::NO_DRAIN;
    handle([&] { session_.on_ack(step_, report.number(), ack, sent); });
    // The host must get this after the orders that the drain has caused.
    to_host([this, ack] {
      host_.is_regenerating = ack.drain() != proto::NO_DRAIN;
      host_.is_drained = ack.drain_commands() != proto::NO_DRAIN;
    });
  }

  // -- the EXEC_HOST ----------------------------------------------------------

  void to_host(world::event f) {
    to_host_.send([this, f = std::move(f)] {
      if (is_alive_)
        f();
    });
  }

  template <class F>
  void to_command(const attempt_key& key, F f) {
    to_host([this, id = launch_ids_.at(key), f] {
      host_.handle(id, [&](auto& x, auto& step) { f(x.steps, step); });
    });
  }

  void from_host(const run_event& x) {
    from_host_.send(
      [this, x] { handle([&] { runner_.on_run_event(step_, x); }); });
  }

  void perform(worker_actions::start_run& x) {
    if (x.launch_id == 0)
      x.launch_id = ++machine_.last_launch_id;
    require(launch_ids_.emplace(x.key, x.launch_id).second, 1,
            "an attempt is started twice", x.key);
    to_host([this, x] { host_.start(x); });
  }

  void perform(worker_actions::stop_run& x) {
    auto& real = world_.history[x.key];
    real.was_interrupted = true;
    require(x.why != proto::NODE_DRAINED || !real.has_old_checkpoint
              || real.has_missed_deadline || session_.is_shutting_down(),
            7, "a drain is content with an old checkpoint", x.key);
    to_command(x.key, [x](auto& steps, auto& step) {
      steps.on_stop(step, x.grace, x.why);
    });
  }

  void perform(worker_actions::request_checkpoint& x) {
    world_.record(x.is_wanted ? "request" : "withdraw", x.key);
    to_command(x.key, [x](auto& steps, auto& step) {
      if (x.is_wanted)
        steps.on_checkpoint_request(step, x.may_wait_until);
      else
        steps.on_request_withdrawn(step);
    });
  }

  void perform(worker_actions::order_rank&) {
    require(false, 3, "an ordinary command is launched as a rank");
  }

  void perform(worker_actions::renumber_run& x) {
    world_.record("take command", x.to);
    world_.history.take_over(x.from, x.to);
    launch_ids_[x.to] = launch_ids_.at(x.from);
    to_command(x.to,
               [](auto& steps, auto& step) { steps.on_renumbered(step); });
  }

  void perform(worker_actions::release_attempts& x) {
    for (auto& key : x.succeeded)
      world_.records.erase(world_.history.first_of(key));
    for (auto id : x.launch_ids)
      machine_.processes.forget(id);
  }

  // -- the manager ------------------------------------------------------------

  /// Calls *f* to handle a reply, unless the session has dropped *connection*.
  template <class F>
  void answer(uint64_t connection, F f) {
    if (connection == session_.connection())
      handle(f);
  }

  /// Calls *serve* at the manager, and *receive* with its answer. Either may be
  /// lost with the connection.
  template <class Serve, class Receive>
  void call_manager(Serve serve, Receive receive) {
    to_manager_.send([=, this, connection = session_.connection()] {
      if (connection != open_connection_)
        return;
      from_tracker_.send([=, this, result = serve()] {
        if (connection == open_connection_)
          answer(connection, [&] { receive(result); });
      });
    });
  }

  void perform(worker_actions::schedule_search& x) {
    world_.after(x.delay, [this, connection = session_.connection()] {
      answer(connection, [&] {
        if (world_.now() < machine_.offline_until)
          return session_.on_failure(step_, "no manager can be reached");
        open_connection_ = connection;
        session_.on_manager_found(step_);
      });
    });
  }

  void perform(worker_actions::disconnect&) {
    open_connection_ = 0;
  }

  void perform(worker_actions::send_hello& x) {
    call_manager(
      [this, x] { return machine_.leader.on_hello(x.request); },
      [this, sent = step_.boot_time](auto& welcome) {
        std::vector<attempt_key> due;
        for (auto& lease : welcome.accepted())
          for (auto& [key, y] : runner_.attempts())
            if (key.task == to_attempt_key(lease.ref()).task
                && key.attempt >= lease.reusable_from()
                && y.phase() == attempt_phase::running && y.is_working())
              due.push_back({key.task, lease.ref().attempt()});
        session_.on_welcome(step_, welcome, sent);
        for (auto& key : due)
          if (auto i = runner_.attempts().find(key); !machine_.is_exclusive)
            require(i == runner_.attempts().end() || i->second.run_key != key,
                    8, "a command is started again although it still runs",
                    key);
      });
  }

  void perform(worker_actions::send_report& x) {
    check_ends(x.request);
    call_manager([this, x] { return machine_.leader.on_report(x.request); },
                 [this, x, sent = step_.boot_time](auto& ack) {
                   on_ack(x.request, ack, sent);
                 });
  }

  void perform(worker_actions::send_pull& x) {
    to_manager_.send([this, x] {
      if (x.message.connection() != open_connection_)
        return;
      // Assignments must arrive after this connection's welcome, and before the
      // next connection's.
      if (auto assigned = machine_.leader.on_pull(x.message))
        from_scheduler_.send([this, assigned, connection = open_connection_] {
          if (connection == session_.connection() || !session_.is_connected())
            handle([&] { session_.on_assignments(step_, *assigned); });
        });
    });
  }

  void perform(worker_actions::load_chunk& x) {
    call_manager([this, x] { return machine_.leader.on_load(x.request); },
                 [this, key = to_attempt_key(x.request.ref())](auto& chunk) {
                   runner_.on_chunk_loaded(step_, key, chunk);
                 });
  }

  void perform(worker_actions::save_chunk& x) {
    call_manager(
      [this, chunk = x.request.chunk()] {
        return machine_.leader.on_save(chunk);
      },
      [this, key = x.key](auto& outcome) {
        session_.on_chunk_saved(step_, key, outcome);
      });
  }

  // -- the node ---------------------------------------------------------------

  void perform(worker_actions::schedule_flush& x) {
    if (!std::exchange(is_flush_scheduled_, true))
      world_.after(x.delay, [this] {
        is_flush_scheduled_ = false;
        handle([this] { session_.on_flush(step_); });
      });
  }

  void perform(worker_actions::save_ends& x) {
    machine_.saved_ends = x.ends;
  }

  void perform(worker_actions::forget_ends&) {
    machine_.saved_ends.clear();
  }

  void perform(worker_actions::quit&) {
    world_.record("quit");
    runner_.abort(step_);
    require(has_all_slots(), 1, "slots are not returned");
    for (auto& action : std::exchange(step_.actions, {}))
      if (auto* x = std::get_if<worker_actions::stop_run>(&action))
        machine_.processes.stop(launch_ids_.at(x->key), x->grace, x->why);
    end(step_.is_restarting);
  }

  void perform(worker_actions::write_log& x) {
    if (replays())
      world_.record("log: " + x.text);
  }

  /// The other actions change nothing that the rules depend on.
  void perform(auto&) {}

  machine& machine_;

  world& world_;

  std::shared_ptr<slot_pool> pool_
    = std::make_shared<slot_pool>(machine::slots);

  attempt_runner runner_;

  manager_session session_;

  exec_host host_;

  /// Collects the actions that the current event causes.
  worker_step step_;

  channel to_host_{world_};
  channel from_host_{world_};
  channel to_manager_{world_};
  channel from_tracker_{world_};
  channel from_scheduler_{world_};

  /// The connection that still carries messages; 0 for none.
  uint64_t open_connection_ = 0;

  bool is_alive_ = true;

  bool is_flush_scheduled_ = false;

  /// Whether the last acknowledgement from the manager ordered a drain.
  bool is_drained_ = false;

  std::map<attempt_key, uint64_t> launch_ids_;

  /// Each attempt's serialized end as first reported, or "acknowledged".
  std::map<attempt_key, std::string> reported_;
};

} // namespace coppice::test::worker_simulation
