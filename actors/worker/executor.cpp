// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/executor.hpp"

#include "actors/worker/launcher_link.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/kind_table.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// How long to wait for acknowledgements when nothing runs any more.
constexpr auto report_patience = 2s;

/// Returns the kinds that an EXECUTOR can run.
std::map<std::string, proto::KindInfo> kinds_of(const executor_options& x) {
  std::map<std::string, proto::KindInfo> out;
  auto defaults = built_in_kinds();
  for (auto* built_in : {"noop", "sleep"})
    out[built_in] = *defaults.find(built_in);
  for (auto& kind : x.kinds)
    out[kind.info.name()] = kind.info;
  for (auto& [kind, starter] : x.starters)
    if (auto* info = defaults.find(kind))
      out.try_emplace(kind, *info);
  return out;
}

runner_options runner_options_of(const executor_options& x) {
  runner_options out;
  out.node = x.node;
  out.cluster = x.cluster;
  out.shard = x.shard;
  out.slots = x.slots;
  out.pool = x.pool;
  out.kinds = kinds_of(x);
  for (auto& [kind, starter] : x.starters)
    out.kinds_with_folder.insert(kind);
  out.next_launch_id = next_launch_id;
  out.term_grace = x.term_grace;
  out.stop_budget = x.stop_budget;
  out.slot_patience = x.slot_patience;
  return out;
}

} // namespace

executor_state::~executor_state() {
  if (!runner)
    return; // It was never initialized.
  options.pool->leave();
  // A handler that has thrown may have left actions, and *self* is ending.
  step.actions.clear();
  step.can_hand_over = options.successor->is_possible;
  step.is_restarting = options.successor->has_begun;
  auto ran_exclusive = runner->abort(step);
  perform_actions();
  if (!ran_exclusive || stopping)
    return;
  exclusive_end->set({});
  options.on_lost_exclusive();
}

// -- initialization -----------------------------------------------------------

void executor_state::init(executor_options xs) {
  options = std::move(xs);
  if (!options.boot_time)
    options.boot_time = read_boot_time;
  exclusive_end = std::make_shared<lease_end>(options.boot_time);
  if (!options.pool)
    options.pool = std::make_shared<slot_pool>(options.slots);
  options.pool->join();
  link.serial = options.first_connection;
  pauses = {options.backoff_min, options.backoff_max};
  rng.seed(options.seed != 0 ? options.seed : std::random_device{}());
  paths = {options.data_dir, options.work_dir, options.secrets, options.room,
           options.shard == 0 ? options.environments : nullptr};
  std::vector<attempt_key> adopted;
  for (auto& x : options.kept)
    adopted.push_back(to_attempt_key(x.note.ref()));
  inherited = read_last_words(paths.data_dir);
  retire_attempt_folders(paths, adopted, inherited);
  files = options.threads ? self->spawn<caf::detached>(executor_files, paths)
                          : self->spawn(executor_files, paths);
  starters = options.starters;
  for (auto& x : options.kinds)
    if (x.run)
      starters[x.info.name()]
        = function_starter(self->system(), x.info.name(), x.run);
  runner = std::make_unique<attempt_runner>(runner_options_of(options));
  handle(
    [&] { runner->adopt(step, std::exchange(options.kept, {}), inherited); });
  self->send(self, caf::tick_atom::value);
  self->send(self, caf::connect_atom::value, link.serial);
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply>
executor_state::on_log_request(const proto::LogRequest& x) {
  auto task = parse_task_id(x.id());
  if (!task) {
    proto::Reply reply;
    reply.mutable_error()->set_code(static_cast<uint32_t>(task.error().code));
    reply.mutable_error()->set_message(task.error().message);
    return reply;
  }
  if (x.has_folder())
    return self->delegate(
      files, read_attempt_folder{{task.value(), x.attempt()}, x.folder()});
  read_log ask;
  ask.key = {task.value(), x.attempt()};
  ask.offset = x.offset();
  ask.limit = x.limit();
  ask.known = runner->table().latest(task.value());
  if (x.attempt() != 0 && runner->table().holds(ask.key))
    ask.known = x.attempt();
  ask.known_runs = runner->attempts().contains({task.value(), ask.known});
  return self->delegate(files, ask);
}

void executor_state::on_tick() {
  // First of all, so that no way out of this function stops the timer.
  self->delayed_send(self, tick_interval(), caf::tick_atom::value);
  auto now = self->clock().now();
  runner->on_tick(step);
  if (connected()) {
    auto silent = now - reported_at >= keepalive_interval();
    if (silent
        || (runner->table().news() && link.in_flight < max_reports_in_flight))
      send_report();
    if (now - pulled_at >= keepalive_interval())
      send_pull();
  }
  if (now - pruned_at >= options.prune_interval) {
    pruned_at = now;
    prune_logs();
  }
  // Often, because running commands may need the room.
  if (now - folders_pruned_at >= 1s) {
    folders_pruned_at = now;
    prune_kept_folders();
  }
  quit_if_done(now);
}

void executor_state::on_exit(const caf::exit_msg& x) {
  if (stopping)
    return;
  auto now = self->clock().now();
  stopping = true;
  stop_reason = x.reason;
  stop_deadline = now + longest_stop(options);
  log::info("{} is stopping while {} attempts run", label(),
            runner->attempts().size());
  runner->shut_down(step);
  if (connected())
    send_pull();
  schedule_flush();
  quit_if_done(now);
}

// -- parts --------------------------------------------------------------------

void executor_state::prune_logs() {
  find_old_logs ask;
  ask.bounds = options.logs;
  // Each of the worker's executors gets an equal part.
  ask.bounds.max_bytes /= shards;
  for (auto& [key, unused] : runner->attempts())
    ask.running.push_back(key);
  // No deadline: it is in this process, and a large folder takes long.
  self->request(files, caf::infinite, std::move(ask))
    .then(
      [this](old_logs& found) {
        // Some may have started since; an ended attempt never starts again.
        auto& xs = found.items;
        auto runs = [this](const kept_log& x) {
          return runner->attempts().contains(x.key);
        };
        xs.erase(std::remove_if(xs.begin(), xs.end(), runs), xs.end());
        if (xs.empty())
          return;
        log::debug("{} removes the output of {} attempts", label(), xs.size());
        self->send(files, remove_logs{std::move(xs)});
      },
      [this](const caf::error& why) {
        log::warn("{} cannot check which old output to remove: {}", label(),
                  caf::to_string(why));
      });
}

void executor_state::prune_kept_folders() {
  auto bounds = options.folders;
  bounds.max_bytes = (bounds.max_bytes + shards - 1) / shards;
  self->send(files, prune_folders{bounds});
}

std::string executor_state::label() const {
  return "executor of " + shard_group(options.shard);
}

void executor_state::quit_if_done(time_point now) {
  if (!stopping)
    return;
  auto is_idle = runner->is_idle(step);
  if (is_idle && !idle_since)
    idle_since = now;
  auto told = is_idle && runner->table().finished() == 0;
  auto waited = idle_since && now - *idle_since >= report_patience;
  if (!told && !waited && now < stop_deadline)
    return;
  if (is_idle && !runner->attempts().empty())
    log::info("{} leaves {} commands to the next incarnation", label(),
              runner->attempts().size());
  if (!is_idle)
    log::warn("{} ends although {} attempts still run", label(),
              runner->attempts().size());
  leave_words();
  if (auto n = runner->table().finished() + inherited.size(); n > 0)
    log::info("{} will report the end of {} attempts after its next start: no "
              "manager has acknowledged them yet",
              label(), n);
  self->quit(stop_reason);
}

void executor_state::leave_words() {
  auto words = runner->table().unacknowledged();
  words.insert(words.end(), inherited.begin(), inherited.end());
  if (words.empty())
    return;
  leave_last_words(paths.data_dir, words);
}

void executor_state::keep_words() {
  // Without a manager, their number only grows.
  if (connected() || runner->table().finished() == kept)
    return;
  kept = runner->table().finished();
  leave_words();
}

executor_state::ms executor_state::tick_interval() const {
  return std::clamp(keepalive_interval() / 4, 5ms, 250ms);
}

executor_state::ms executor_state::keepalive_interval() const {
  return std::min(options.keepalive, link.lease / 3);
}

// -- executor -----------------------------------------------------------------

executor_impl::behavior_type
executor(observed_pointer<executor_impl, executor_state> self,
         executor_options options) {
  self->set_exit_handler([self](const caf::exit_msg& x) {
    self->state.handle([&] { self->state.on_exit(x); });
  });
  self->set_down_handler([self](const caf::down_msg& x) {
    self->state.handle([&] { self->state.on_down(x); });
  });
  self->state.init(std::move(options));
  self->tell = [self] {
    auto& x = self->state;
    x.begin_step();
    return std::to_string(x.runner->attempts().size()) + " attempts, "
           + std::to_string(x.runner->offer(x.step).free) + " slots free; "
           + (x.connected() ? "it has a manager" : "it looks for a manager");
  };
  self->stake = [self] {
    auto n = self->state.runner->attempts().size();
    return n == 0 ? std::string{}
                  : std::to_string(n) + (n == 1 ? " task runs" : " tasks run")
                      + " there, and would be stopped and retried";
  };
  return {
    [self](const proto::Assignments& x) {
      self->state.handle([&] { self->state.on_assignments(x); });
    },
    [self](const proto::StopAttempts& x) {
      auto& st = self->state;
      st.handle([&] { st.runner->on_stop_orders(st.step, x); });
    },
    [self](const proto::LogRequest& x) {
      return self->state.on_log_request(x);
    },
    [self](run_event& x) {
      self->state.handle([&] { self->state.on_run_event(std::move(x)); });
    },
    [self](const pause_over& x) {
      self->state.handle([&] { self->state.on_pause_over(x); });
    },
    [self](atom::slots) {
      auto& st = self->state;
      st.handle([&] { st.runner->on_slots(st.step); });
    },
    [self](caf::tick_atom) {
      self->state.handle([&] { self->state.on_tick(); });
    },
    [self](caf::flush_atom) {
      self->state.handle([&] { self->state.on_flush(); });
    },
    [self](caf::connect_atom, uint64_t serial) {
      self->state.on_connect(serial);
    },
  };
}

} // namespace coppice
