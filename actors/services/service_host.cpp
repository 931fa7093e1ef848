// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/service_host.hpp"

#include "actors/failed_check.hpp"
#include "actors/replies.hpp"
#include "actors/services/native_run.hpp"
#include "actors/services/process_run.hpp"
#include "actors/ticks.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/share/holdings.hpp"
#include "runtime/text/duration.hpp"

#include <caf/actor_cast.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using ms = std::chrono::milliseconds;

/// Longest lease that is accepted, whatever a manager says.
constexpr ms longest_lease = std::chrono::hours{24};

/// An answer proves ownership as of its poll, so a native instance's proof is
/// up to two polls old. That must stay well below `native_limits::stale_after`.
constexpr ms native_poll_wait{400};

bool is_end(proto::ServiceStatus x) {
  return x == proto::SERVICE_STOPPED || x == proto::SERVICE_FAILED;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void service_host_state::on_listener(const listener_address& x) {
  address = to_string(x.address);
  own_machine_only = x.own_machine_only;
  confirmed = now();
  adopt_all();
  poll();
  schedule_tick(self, options.tick);
}

void service_host_state::poll() {
  if (address.empty())
    return;
  if (!options.is_registered())
    return self->delayed_send(self, registration_pause, caf::get_atom::value,
                              last_question);
  proto::Request request;
  auto& x = *request.mutable_services();
  x.set_known(rows.version());
  x.set_wait_ms(stopping ? 0 : poll_wait().count());
  x.set_node(options.node);
  x.set_incarnation(options.incarnation);
  x.set_own_machine_only(own_machine_only);
  *x.mutable_room() = to_room(options.pool->capacity());
  x.set_is_stopping(stopping);
  for (auto& [key, y] : all)
    *x.add_reports() = y.report;
  for (auto& fault : options.faults->own())
    *x.add_faults() = std::move(fault);
  question_mark mark{++last_question, now(), std::chrono::steady_clock::now()};
  // CLUSTER_LINK always answers.
  self->request(options.cluster, caf::infinite, std::move(request))
    .then([this, mark](const proto::Reply& reply) { on_rows(mark, reply); },
          [this, mark](const caf::error& why) {
            on_rows(mark, refusal(to_error(lost_read(why))));
          });
}

ms service_host_state::poll_wait() const {
  auto needs_proof = std::ranges::any_of(all, [](auto& x) {
    return !x.second.lease && !x.second.native.calls.expired();
  });
  return needs_proof ? std::min(options.wait, native_poll_wait) : options.wait;
}

std::chrono::nanoseconds service_host_state::now() const {
  return options.boot_time();
}

void service_host_state::on_rows(const question_mark& question,
                                 const proto::Reply& x) {
  auto answered = !x.has_error() && x.has_services();
  if (answered)
    renew(question, x.services().lease_ms());
  // An older answer may arrive after a newer one.
  if (question.number != last_question)
    return;
  if (answered)
    options.faults->set_shared(
      {x.services().faults().begin(), x.services().faults().end()});
  auto is_new = answered && x.services().version() != rows.version();
  if (is_new)
    rows = x.services();
  if (is_new)
    carry_out();
  if (question.number != last_question)
    return; // News of an instance has already asked.
  // If the cluster answered early with nothing new, pauses before asking again.
  auto has_waited = is_new || now() - question.asked >= poll_wait() / 2;
  if (has_waited && !stopping)
    poll();
  else
    self->delayed_send(self, options.pause, caf::get_atom::value,
                       question.number);
}

void service_host_state::renew(const question_mark& question,
                               int64_t lease_ms) {
  // An expired lease is lost, even if nobody has checked since.
  end_unrenewed();
  confirmed = std::max(confirmed, question.asked);
  lease = std::min(ms{std::max<int64_t>(lease_ms, 0)}, longest_lease);
  for (auto& [key, y] : all) {
    if (!y.run || y.state.ending)
      continue;
    if (y.lease)
      y.lease->set(lease_ends());
    self->send(y.run, still_owner{question.at});
  }
}

std::chrono::nanoseconds service_host_state::lease_ends() const {
  return lease.count() == 0 ? std::chrono::nanoseconds::max()
                            : confirmed + lease / 5 * 4;
}

void service_host_state::carry_out() {
  std::map<instance_key, hosted_instance> has;
  for (auto& [key, x] : all)
    has.emplace(key, x.state);
  auto plan = plan_host(rows, options.node, options.incarnation, has);
  // A native instance may hang, so it is watched until its thread has returned.
  for (auto& key : plan.forget)
    if (auto& x = all.at(key); !x.run || x.native.calls.expired())
      all.erase(key);
  for (auto& key : plan.end)
    end(key, all.at(key).state.leaving ? "it was killed"
                                       : "it was moved or replaced");
  for (auto& key : plan.leave)
    send_away(key, {});
  for (auto& key : plan.dismiss)
    send_away(key, {true});
  if (!stopping)
    for (auto& x : plan.start)
      start(*x.row, *x.place);
}

void service_host_state::send_away(const instance_key& key, leave_service how) {
  auto& x = all.at(key);
  x.state.leaving = true;
  log::info("service {} leaves this node", key.who.service);
  self->send(x.run, how);
  self->delayed_send(self, options.leave_grace + x.work, leave_over{key});
}

void service_host_state::adopt_all() {
  std::vector<instance_key> keys;
  for (auto& x : std::exchange(options.kept, {})) {
    auto& y = x.note;
    keys.push_back({{y.spec().name(), y.instance()}, y.epoch()});
    run({keys.back().who,
         y.epoch(),
         y.number(),
         y.shard(),
         y.spec(),
         {},
         true,
         x.room},
        &x);
  }
  remove_instance_folders(options.homes, keys);
}

void service_host_state::start(const proto::ServiceRow& row,
                               const proto::ServicePlace& place) {
  instance_start x;
  x.who = {row.spec().name(), place.instance()};
  x.epoch = place.epoch();
  x.number = row.number();
  x.shard = row.shard();
  x.spec = spec_at(row, place.revision());
  x.is_adoptable = place.is_adoptable() && !x.spec.exclusive();
  x.has_data = place.has_data();
  if (x.spec.has_resources())
    x.room = std::make_shared<service_room>(options.pool, size_of(x.spec));
  run(std::move(x), nullptr);
}

void service_host_state::run(instance_start x, const kept_instance* kept) {
  auto& y = all[{x.who, x.epoch}];
  y.room = x.room;
  y.since_ms = wall_clock_ms();
  y.is_adoptable = x.is_adoptable;
  y.is_daemon = x.spec.without_port();
  y.state.is_spared = !x.spec.exclusive() && (y.is_daemon || kept != nullptr);
  if (x.spec.exclusive()) {
    y.lease = std::make_shared<lease_end>(options.boot_time);
    y.lease->set(lease_ends());
    x.lease = y.lease;
  }
  y.is_sole = x.spec.exclusive() || x.spec.form() == proto::PROCESS_SERVICE;
  y.work = std::max(request_timeout_of(x.spec), drain_of(x.spec));
  if (x.spec.form() == proto::PROCESS_SERVICE)
    y.work += stop_timeout_of(x.spec, options.term_grace);
  if (x.spec.form() == proto::PROCESS_SERVICE && !x.spec.state_path().empty())
    y.work += options.save_patience;
  y.report.set_service(x.who.service);
  y.report.set_instance(x.who.instance);
  y.report.set_epoch(x.epoch);
  y.report.set_address(address);
  auto why = impossible(x.spec);
  if (!why.empty()) {
    on_news({x.who, x.epoch, proto::SERVICE_FAILED, why});
    return;
  }
  y.report.set_status(proto::SERVICE_STARTING);
  log::info("service {} {} on this node in epoch {}", x.who.service,
            kept ? "is adopted" : "starts", x.epoch);
  y.run = spawn(std::move(x), kept);
  self->monitor(y.run);
}

std::string service_host_state::impossible(const proto::ServiceSpec& x) const {
  auto where = " on node " + options.node;
  if (x.form() == proto::PROCESS_SERVICE)
    return options.launcher ? "" : "there is no launcher" + where;
  auto& wanted = class_of(x);
  if (options.classes.contains(wanted))
    return {};
  return "the program" + where + " has no service class '" + wanted + "'";
}

state_keeper_actor service_host_state::spawn_keeper(const instance_start& x) {
  state_keeper_options how;
  how.place = {x.shard, x.number, x.epoch};
  how.path = x.spec.state_path();
  how.cluster = options.cluster;
  how.patience = request_timeout_of(x.spec);
  return options.threads ? self->spawn<caf::detached>(state_keeper, how)
                         : self->spawn(state_keeper, how);
}

instance_actor service_host_state::spawn(instance_start x,
                                         const kept_instance* kept) {
  instance_surroundings here{options.cluster, options.services,
                             caf::actor_cast<instance_observer>(self)};
  if (x.spec.form() == proto::PROCESS_SERVICE) {
    process_run_options how;
    how.start = std::move(x);
    how.here = std::move(here);
    how.launcher = options.launcher;
    if (!how.start.spec.state_path().empty())
      how.keeper = spawn_keeper(how.start);
    how.folder = options.folder;
    how.output = options.output;
    how.rights = options.rights;
    how.term_grace = stop_timeout_of(how.start.spec, options.term_grace);
    how.homes = options.homes;
    how.has_amd_gpus = options.has_amd_gpus;
    how.successor = options.successor;
    if (kept)
      how.kept = *kept;
    if (how.start.spec.has_files() || how.start.spec.has_runs_in()) {
      if (!line) {
        line.emplace(self->system(), options.cluster, options.files);
        builds.emplace(self->system(), options.launcher);
      }
      how.environments = options.environments;
      how.runner = builds->runner();
      how.files = line->access(how.cancel);
    }
    how.save_patience = options.save_patience;
    how.threads = options.threads;
    return caf::actor_cast<instance_actor>(
      self->spawn(process_run, std::move(how)));
  }
  native_run_options how;
  how.make = options.classes.at(class_of(x.spec));
  how.faults = options.faults;
  all.at({x.who, x.epoch}).native = {how.calls, hang_timeout_of(x.spec)};
  how.start = std::move(x);
  how.here = std::move(here);
  how.threads = options.threads;
  return caf::actor_cast<instance_actor>(
    options.threads ? self->spawn<caf::detached>(native_run, std::move(how))
                    : self->spawn(native_run, std::move(how)));
}

void service_host_state::on_news(const instance_news& x) {
  auto found = all.find({x.who, x.epoch});
  if (found == all.end() || found->second.state.over)
    return;
  auto& y = found->second;
  y.state.over = is_end(x.status);
  if (x.status == proto::SERVICE_FAILED)
    log::warn("service {} failed: {}", x.who.service, x.why);
  auto changed = y.report.status() != x.status || y.report.why() != x.why
                 || y.report.warning() != x.warning
                 || y.report.is_stopping() != x.is_stopping;
  if (x.has_data) {
    changed = changed || y.report.has_data() != *x.has_data;
    y.report.set_has_data(*x.has_data);
  }
  y.report.set_status(x.status);
  y.report.set_why(x.why);
  y.report.set_warning(x.warning);
  y.report.set_is_stopping(x.is_stopping);
  // Also while this node stops: others may take over what has ended.
  if (changed)
    poll();
  if (x.is_stopping)
    look_whether_stopped();
}

void service_host_state::on_leave_over(const leave_over& x) {
  auto found = all.find(x.key);
  if (found != all.end() && !found->second.state.over)
    end(x.key, "it did not stop in time");
}

void service_host_state::on_tick() {
  schedule_tick(self, options.tick);
  end_unrenewed();
  for (auto& [key, x] : all)
    end_if_hung(key, x);
}

void service_host_state::end_if_hung(const instance_key& key, hosted& x) {
  auto calls = x.native.calls.lock();
  if (!calls || x.native.is_hung())
    return;
  auto [handled, ticket, call] = calls->current();
  x.native.silence.look(self->clock().now(), handled, ticket != 0);
  if (!x.native.is_hung())
    return;
  auto cause = "has not returned from a request for "
               + format_duration(x.native.timeout);
  options.faults->add(fault_of(key, call, cause));
  calls->close(ticket, answer_for_fault(cause));
  options.stuck->watch(
    {calls, self->clock().now(), "service " + key.who.service + ' ' + cause});
  if (!x.is_sole)
    on_news({key.who, key.epoch, proto::SERVICE_FAILED, "it " + cause});
  end(key, "it " + cause);
  // An exclusive instance keeps its place until the process has ended.
  on_news(
    {key.who, key.epoch, proto::SERVICE_UNHEALTHY, "it " + cause, {}, true});
  look_whether_stopped();
}

void service_host_state::end_unrenewed() {
  for (auto& [key, x] : all)
    if (x.lease && x.lease->is_over() && !x.state.over)
      end(key, "its lease expired, because no manager answered in time");
}

void service_host_state::on_down(const caf::down_msg& x) {
  for (auto& [key, y] : all)
    if (y.run && y.run.address() == x.source) {
      y.run = nullptr;
      // It may have ended with an exception.
      on_news({key.who, key.epoch, proto::SERVICE_FAILED,
               "its actor failed: " + describe_end(self->system(), x.reason)});
      break;
    }
  // Another epoch may be waiting for this one to end.
  if (stopping)
    look_whether_stopped();
  else
    carry_out();
}

void service_host_state::end(const instance_key& key, const std::string& why) {
  auto& [who, epoch] = key;
  auto& x = all.at(key);
  if (std::exchange(x.state.ending, true))
    return;
  log::warn("service {} is stopped on this node: {}", who.service, why);
  options.services->erase(who, epoch);
  // Expires the lease, so that queued requests are not handled.
  if (x.lease)
    x.lease->set(std::chrono::nanoseconds{0});
  if (x.run)
    self->send(x.run, end_service{why});
  auto runs = x.run && x.is_sole;
  on_news({who, epoch, runs ? proto::SERVICE_UNHEALTHY : proto::SERVICE_STOPPED,
           why});
}

bool service_host_state::stays(const hosted& x) const {
  return options.successor->has_begun && options.successor->is_possible
         && x.is_adoptable && (x.is_daemon || x.report.is_stopping());
}

void service_host_state::on_node_stops() {
  if (std::exchange(stopping, true))
    return;
  for (auto& [key, x] : all)
    if (x.run && x.is_daemon && !stays(x))
      self->send(x.run, leave_service{});
  self->delayed_send(self, options.stop_grace, caf::put_atom::value);
}

void service_host_state::on_exit(const caf::exit_msg& x) {
  if (stop_reason)
    return;
  on_node_stops();
  stop_reason = x.reason;
  for (auto& [key, y] : all)
    if (y.run && !y.is_daemon)
      self->send(y.run, leave_service{});
  look_whether_stopped();
}

void service_host_state::look_whether_stopped() {
  if (!stop_reason)
    return;
  for (auto& [key, x] : all)
    if (x.run && !stays(x) && !x.native.is_hung())
      return;
  // The cluster has been told of each end, or has not answered.
  self->quit(*stop_reason);
}

// -- service_host -------------------------------------------------------------

service_host_impl::behavior_type
service_host(observed_pointer<service_host_impl, service_host_state> self,
             service_host_options options) {
  // Other threads check leases, too, so the clock must not need this actor.
  if (!options.boot_time)
    options.boot_time
      = [clock = &self->clock()] { return clock->now().time_since_epoch(); };
  self->state.options = std::move(options);
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->set_exit_handler([self](caf::exit_msg& x) { self->state.on_exit(x); });
  return {
    [self](const listener_address& x) { self->state.on_listener(x); },
    [self](const instance_news& x) { self->state.on_news(x); },
    [self](const leave_over& x) { self->state.on_leave_over(x); },
    [self](node_stops) { self->state.on_node_stops(); },
    [self](const proto::Request& x) { return self->state.on_tree_request(x); },
    [self](caf::get_atom, uint64_t after) {
      if (after == self->state.last_question)
        self->state.poll();
    },
    [self](caf::tick_atom) { self->state.on_tick(); },
    [self](caf::put_atom) {
      for (auto& [key, x] : self->state.all)
        if (x.run && !self->state.stays(x))
          self->state.end(key, "it did not stop before its node had to");
    },
  };
}

} // namespace coppice
