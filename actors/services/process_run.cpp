// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/process_run.hpp"

#include "actors/services/process_start.hpp"
#include "actors/services/service_logs.hpp"
#include "runtime/health/regeneration/process_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/process_meter.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/text/duration.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using ms = std::chrono::milliseconds;

/// See ServiceSpec.
constexpr int64_t default_capture_ms = 60'000;

} // namespace

process_run_state::~process_run_state() {
  leave_to_successor("the actor of service " + options.start.who.service
                     + " failed");
  *options.cancel = true;
  if (options.keeper)
    caf::anon_send_exit(options.keeper, caf::exit_reason::kill);
  if (!options.here.services)
    return;
  options.here.services->erase(options.start.who, options.start.epoch);
  // This actor was killed: the command must not outlive it.
  if (running
      && !(options.start.is_adoptable && options.successor->has_begun)) {
    stop(ms{0});
    forget();
  }
}

// -- initialization -----------------------------------------------------------

void process_run_state::leave_to_successor(const std::string& why) const {
  if (running && !over && options.start.is_adoptable
      && !options.successor->has_begun)
    options.successor->end_process(why);
}

void process_run_state::init(process_run_options xs) {
  options = std::move(xs);
  auto& run_as = options.start.spec.run_as();
  auto rights = rights_for(options.rights, run_as, run_as.product());
  if (rights)
    options.rights = rights.value();
  log_file = service_log_file(
    service_log_folder(options.folder, run_as.member()), options.start.who);
  guard.emplace(log_file, options.output);
  folders.emplace(options.homes, key(), options.rights);
  self->monitor(options.launcher);
  self->delayed_send(self, options.tick, caf::tick_atom::value);
  if (auto kept = std::exchange(options.kept, std::nullopt))
    return adopt(*kept);
  if (auto made
      = rights ? folders->create(options.start.has_data) : rights.error();
      !made)
    return finish(proto::SERVICE_FAILED, made.error().message);
  has_data = folders->has_data();
  prepare();
}

// -- handlers -----------------------------------------------------------------

void process_run_state::on_event(const proto::LaunchEvent& x) {
  if (launch_id_of(x) != id)
    return on_health_event(x);
  switch (x.event_case()) {
    case proto::LaunchEvent::kStarted: {
      if (leaving)
        break;
      served = local_service_of(options.start, port);
      served.pid = x.started().pid();
      served.launch = id;
      errors = {};
      options.here.services->put(options.start.who, served);
      break;
    }
    case proto::LaunchEvent::kNotStarted:
      running = false;
      forget();
      finish(proto::SERVICE_FAILED, x.not_started().reason());
      break;
    case proto::LaunchEvent::kExited:
      on_exited(x.exited());
      break;
    default: // Services report no progress.
      break;
  }
}

void process_run_state::on_exited(const proto::CommandExited& x) {
  running = false;
  forget();
  guard->look();
  if (stopped && x.was_killed() && ended_for.empty())
    log::warn("service {} was killed, because it took longer than its "
              "stop_timeout of {}",
              options.start.who.service, format_duration(options.term_grace));
  if (stopped && trouble.empty())
    return finish(proto::SERVICE_STOPPED, ended_for);
  if ((leaving || x.stopped()) && trouble.empty() && options.keeper && restored
      && !captured)
    log::error("service {} exited unexpectedly, and lost the changes since its "
               "state was last saved",
               options.start.who.service);
  // The launcher ends the command with its lease, even if the node is frozen.
  auto& lease = options.start.lease;
  if (lease && lease->is_over())
    return finish(proto::SERVICE_STOPPED, "its lease expired");
  if (x.stopped())
    return finish(proto::SERVICE_STOPPED, "its node is being stopped");
  if (options.start.spec.has_restart_delay_ms() && trouble.empty()
      && !x.has_signal() && x.code() == 0
      && (port == 0 || said != proto::SERVICE_STARTING))
    return leaving ? finish(proto::SERVICE_STOPPED, "") : pause();
  auto why = trouble.empty() ? "it " + describe_exit(x) : trouble;
  auto output = last_words.empty() ? end_of_service_log(log_file, log_begins,
                                                        options.rights.secrets)
                                   : last_words;
  finish(proto::SERVICE_FAILED,
         why + "; its output is in " + log_file.string() + " of its node"
           + (output.empty() ? "" : ", and ends with: " + output));
}

void process_run_state::on_leave(leave_service how) {
  if (std::exchange(leaving, true) || over)
    return;
  if (!running)
    return finish(proto::SERVICE_STOPPED, "");
  auto hangs = is_hung(served, findings());
  options.here.services->erase(options.start.who, options.start.epoch);
  say(proto::SERVICE_LEAVING);
  auto now = self->clock().now();
  next_capture = streams_end = leave_ends = save_ends = now;
  // One that hangs answers no request, and none for its state either.
  if (!hangs && !how.is_dismissed) {
    auto times = leave_times_of(options.start.spec);
    streams_end += times.streams;
    leave_ends += times.requests;
    save_ends = leave_ends + options.save_patience;
  }
  await_requests();
}

void process_run_state::on_end(const std::string& why) {
  options.here.services->erase(options.start.who, options.start.epoch);
  leaving = true;
  stopped = true;
  ended_for = why;
  if (!running)
    return finish(proto::SERVICE_STOPPED, why);
  // The launcher reports when it is gone.
  stop(ms{0});
}

void process_run_state::on_owner() {
  auto& lease = options.start.lease;
  if (!lease || !running)
    return;
  renew_command x;
  x.renew.set_id(id);
  x.renew.set_ends_at_ns(lease->at().count());
  self->send(options.launcher, std::move(x));
}

void process_run_state::await_requests() {
  if (over || stopped)
    return;
  auto now = self->clock().now();
  if (now >= streams_end)
    *served.ends_streams = true;
  auto unsaved = options.keeper && restored && !captured;
  if (!has_done_its_work() || (unsaved && now < save_ends)) {
    if (has_done_its_work() && now >= next_capture)
      capture();
    self->delayed_send(self, options.tick, caf::flush_atom::value);
    return;
  }
  if (unsaved)
    log::error("service {} loses the changes since its state was last saved: "
               "the final save did not finish in time",
               options.start.who.service);
  stopped = true;
  stop(options.term_grace);
  self->delayed_send(self, options.slow_stop, caf::close_atom::value);
}

void process_run_state::on_slow_stop() {
  is_slow = true;
  say(proto::SERVICE_LEAVING, "it has up to "
                                + format_duration(options.term_grace)
                                + " to stop; 'coppice service kill "
                                + options.start.who.service + "' ends it");
}

void process_run_state::on_tick() {
  if (over)
    return;
  if (self->clock().now() >= next_look)
    next_look = self->clock().now() + guard->look();
  self->delayed_send(self, options.tick, caf::tick_atom::value);
  check_data();
  if (leaving || served.pid == 0)
    return;
  begin_checks();
  auto found = findings();
  auto unwell = find_trouble(found);
  if (said == proto::SERVICE_STARTING)
    return await_start(unwell);
  if (is_hung(served, found))
    say(proto::SERVICE_UNHEALTHY,
        "it has not answered for more than "
          + format_duration(hang_timeout_of(options.start.spec)));
  else if (!unwell.empty())
    say(proto::SERVICE_UNHEALTHY, "it is not healthy: " + unwell);
  else
    say(proto::SERVICE_READY, {}, find_warning(found));
  if (options.keeper && self->clock().now() >= next_capture)
    capture();
}

void process_run_state::await_start(const std::string& unwell) {
  if (!unwell.empty() && id == adopted_id && has_been_ready
      && self->clock().now() >= start_ends)
    return say(proto::SERVICE_UNHEALTHY, "it is not healthy: " + unwell);
  if (unwell.empty() && restored) {
    folders->set_restored(true);
    // Tells a process that starts above its limit from one that has grown.
    if (served.memory_limit > 0 && id != adopted_id) {
      auto sizes = group_meter{}.measure({{served.pid, id}});
      options.here.services->record(key(), [&](auto& x) {
        x.initial_memory = sizes[served.pid].memory_bytes;
      });
    }
    return say(proto::SERVICE_READY, {}, find_warning(findings()));
  }
  if (unwell.empty())
    restore();
  // Restoring its state has limits of its own.
  if (keeping || self->clock().now() < start_ends)
    return;
  trouble = "it did not become healthy in time (start_timeout, "
            + format_duration(start_timeout_of(options.start.spec))
            + "): " + unwell;
  // What it writes from now on is about being stopped.
  last_words = end_of_service_log(log_file, log_begins, options.rights.secrets);
  leaving = true;
  options.here.services->erase(options.start.who, options.start.epoch);
  stop(options.term_grace);
}

process_findings process_run_state::findings() const {
  return options.here.services->findings_of(key());
}

void process_run_state::await_health() {
  start_ends = self->clock().now() + start_timeout_of(options.start.spec);
}

// -- its state ----------------------------------------------------------------

void process_run_state::restore() {
  if (std::exchange(keeping, true))
    return;
  self->request(options.keeper, caf::infinite, caf::put_atom::value, port)
    .then([this](const std::string& problem) { on_restored(problem); },
          [this](const caf::error& why) {
            on_restored(self->system().render(why));
          });
}

void process_run_state::on_restored(const std::string& problem) {
  keeping = false;
  if (over || leaving)
    return;
  restored = problem.empty();
  folders->set_restored(restored);
  schedule_capture();
  // It may have been too busy for health checks meanwhile.
  await_health();
  if (restored)
    return;
  trouble = "its state cannot be restored: " + problem;
  leaving = true;
  options.here.services->erase(options.start.who, options.start.epoch);
  stop(options.term_grace);
}

void process_run_state::schedule_capture() {
  auto interval = options.start.spec.capture_interval_ms();
  next_capture
    = self->clock().now() + ms{interval > 0 ? interval : default_capture_ms};
}

void process_run_state::capture() {
  if (std::exchange(keeping, true))
    return;
  schedule_capture();
  // Only a save that begins after the last request has everything.
  auto is_last = has_done_its_work();
  self->request(options.keeper, caf::infinite, caf::get_atom::value, port)
    .then([this, is_last](
            const std::string& problem) { on_captured(is_last, problem); },
          [this, is_last](const caf::error& why) {
            on_captured(is_last, self->system().render(why));
          });
}

bool process_run_state::has_done_its_work() const {
  return leaving
         && (*served.in_flight == 0 || self->clock().now() >= leave_ends);
}

void process_run_state::on_captured(bool is_last, const std::string& problem) {
  keeping = false;
  captured = captured || (is_last && problem.empty());
  if (leaving)
    next_capture
      = self->clock().now() + (problem.empty() ? ms{0} : options.save_pause);
  save_trouble = problem.empty() ? "" : "its state cannot be saved: " + problem;
  if (said == proto::SERVICE_LEAVING)
    say(said, {},
        problem.empty() ? "" : "it waits to stop, because " + save_trouble);
  if (!problem.empty())
    log::warn("could not save the state of service {}, and will try again: {}",
              options.start.who.service, problem);
}

// -- parts --------------------------------------------------------------------

void process_run_state::stop(ms grace) {
  stop_command x;
  served.answers->cut();
  x.stop.set_id(id);
  x.stop.set_reason(proto::NODE_STOPPED);
  x.stop.set_grace_ms(static_cast<uint64_t>(grace.count()));
  caf::anon_send(options.launcher, std::move(x));
}

void process_run_state::forget() const {
  if (options.start.is_adoptable)
    caf::anon_send(options.launcher, forget_commands{{id}});
}

void process_run_state::say(proto::ServiceStatus status, std::string why,
                            std::string warning) {
  // The reason why it is unhealthy may differ with each check.
  if (status == said && warning == warned
      && (why == reason || status == proto::SERVICE_UNHEALTHY))
    return;
  reason = std::move(why);
  said = status;
  warned = std::move(warning);
  send_news();
}

void process_run_state::send_news() const {
  self->send(options.here.observer,
             instance_news{options.start.who, options.start.epoch, said, reason,
                           warned, is_slow, has_data});
}

void process_run_state::finish(proto::ServiceStatus status, std::string why) {
  if (std::exchange(over, true))
    return;
  options.here.services->erase(options.start.who, options.start.epoch);
  // Many programs save their data only when they stop.
  if (has_data.has_value())
    has_data = folders->has_data();
  folders->remove();
  options.start.room = nullptr;
  say(status, std::move(why));
  self->quit();
}

// -- process_run --------------------------------------------------------------

process_run_actor::behavior_type
process_run(observed_pointer<process_run_actor, process_run_state> self,
            process_run_options options) {
  self->state.init(std::move(options));
  self->set_down_handler([self](const caf::down_msg&) {
    self->state.leave_to_successor("the link to the launcher has ended");
    self->state.running = false;
    self->state.finish(proto::SERVICE_FAILED, "the launcher is gone");
  });
  return {
    [self](const launch_event& x) { self->state.on_event(x.event); },
    [self](leave_service x) { self->state.on_leave(x); },
    [self](const inputs_fetched& x) { self->state.on_fetched(x); },
    [self](const inputs_checked& x) { self->state.written = x.written; },
    [self](caf::open_atom) { self->state.prepare(); },
    [self](caf::close_atom) { self->state.on_slow_stop(); },
    [self](const end_service& x) { self->state.on_end(x.why); },
    [self](still_owner) { self->state.on_owner(); },
    [self](caf::tick_atom) { self->state.on_tick(); },
    [self](caf::flush_atom) { self->state.await_requests(); },
  };
}

} // namespace coppice
