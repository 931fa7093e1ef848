// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/executor.hpp"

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

} // namespace

executor_state::~executor_state() {
  if (!options.pool)
    return; // It was never initialized.
  options.pool->leave();
  save_room({});
  auto exclusive = false;
  for (auto& [key, x] : live) {
    // Its end is not reported: the manager will find that this node does not
    // hold it, and what it still says is fenced.
    if (x.has_control() && !stays(x))
      controls.at(x.key)->stop({}, proto::NODE_STOPPED);
    if (x.has_control() && x.adoptable)
      options.pool->count_adoptable(-int64_t{x.booked.size.slots});
    if (x.phase() != attempt_phase::queued)
      options.pool->give_back(x.booked);
    exclusive = exclusive || (x.exclusive && x.has_control());
  }
  if (!live.empty())
    options.on_slots();
  for (auto& [key, x] : with_folder)
    if (x.launch_id != 0 && !options.successor->has_begun)
      options.forget({x.launch_id});
  if (!exclusive || stopping)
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
  auto defaults = built_in_kinds();
  for (auto* built_in : {"noop", "sleep"})
    kinds[built_in] = *defaults.find(built_in);
  for (auto& x : options.kinds) {
    kinds[x.info.name()] = x.info;
    if (x.run)
      starters[x.info.name()]
        = function_starter(self->system(), x.info.name(), x.run);
  }
  for (auto& [kind, starter] : starters)
    if (auto* info = defaults.find(kind); info && !kinds.contains(kind))
      kinds[kind] = *info;
  adopt_all();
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
  ask.known = table.latest(task.value());
  if (x.attempt() != 0 && table.holds(ask.key))
    ask.known = x.attempt();
  ask.known_runs = live.contains({task.value(), ask.known});
  return self->delegate(files, ask);
}

void executor_state::on_tick() {
  // First of all, so that no way out of this function stops the timer.
  self->delayed_send(self, tick_interval(), caf::tick_atom::value);
  auto now = self->clock().now();
  abandon_stuck(now);
  stop_overdue(now);
  repeat_chunks();
  if (stopping && now >= uploads_end)
    give_up_checkpoints();
  stop_unrenewed();
  begin_slotless();
  give_back_slotless(now);
  if (connected()) {
    auto silent = now - reported_at >= keepalive_interval();
    if (silent || (table.news() && link.in_flight < max_reports_in_flight))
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
  uploads_end
    = now + options.stop_budget - std::min<ms>(options.stop_budget / 4, 1s);
  log::info("{} is stopping while {} attempts run", label(), live.size());
  for (auto& [key, held] : live)
    if (!stays(held))
      evict(held, proto::NODE_STOPPED, shutdown_deadline(held, now));
  stop_overdue(now);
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
  for (auto& [key, unused] : live)
    ask.running.push_back(key);
  // No deadline: it is in this process, and a large folder takes long.
  self->request(files, caf::infinite, std::move(ask))
    .then(
      [this](old_logs& found) {
        // Some may have started since; an ended attempt never starts again.
        auto& xs = found.items;
        auto runs = [this](const kept_log& x) { return live.contains(x.key); };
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
  auto is_idle
    = std::ranges::all_of(live, [this](auto& x) { return stays(x.second); });
  if (is_idle && !idle_since)
    idle_since = now;
  auto told = is_idle && table.finished() == 0;
  auto waited = idle_since && now - *idle_since >= report_patience;
  if (!told && !waited && now < stop_deadline)
    return;
  if (is_idle && !live.empty())
    log::info("{} leaves {} commands to the next incarnation", label(),
              live.size());
  if (!is_idle)
    log::warn("{} ends although {} attempts still run", label(), live.size());
  leave_words();
  if (auto n = table.finished() + inherited.size(); n > 0)
    log::info("{} will report the end of {} attempts after its next start: no "
              "manager has acknowledged them yet",
              label(), n);
  self->quit(stop_reason);
}

void executor_state::leave_words() {
  auto words = table.unacknowledged();
  words.insert(words.end(), inherited.begin(), inherited.end());
  if (words.empty())
    return;
  leave_last_words(paths.data_dir, words);
}

void executor_state::keep_words() {
  // Without a manager, their number only grows.
  if (connected() || table.finished() == kept)
    return;
  kept = table.finished();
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
  self->set_exit_handler(
    [self](const caf::exit_msg& x) { self->state.on_exit(x); });
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->state.init(std::move(options));
  self->tell = [self] {
    auto& x = self->state;
    return std::to_string(x.live.size()) + " attempts, "
           + std::to_string(x.free_slots().free) + " slots free; "
           + (x.connected() ? "it has a manager" : "it looks for a manager");
  };
  self->stake = [self] {
    auto n = self->state.live.size();
    return n == 0 ? std::string{}
                  : std::to_string(n) + (n == 1 ? " task runs" : " tasks run")
                      + " there, and would be stopped and retried";
  };
  return {
    [self](const proto::Assignments& x) { self->state.on_assignments(x); },
    [self](const proto::StopAttempts& x) { self->state.on_stop_attempts(x); },
    [self](const proto::LogRequest& x) {
      return self->state.on_log_request(x);
    },

    [self](run_event& x) { self->state.on_run_event(x); },
    [self](const pause_over& x) { self->state.on_pause_over(x); },
    [self](atom::slots) { self->state.on_slots(); },
    [self](caf::tick_atom) { self->state.on_tick(); },
    [self](caf::flush_atom) { self->state.on_flush(); },
    [self](caf::connect_atom, uint64_t serial) {
      self->state.on_connect(serial);
    },
  };
}

} // namespace coppice
