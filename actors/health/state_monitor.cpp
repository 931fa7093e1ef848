// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/state_monitor.hpp"

#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/health/node_message.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// Interval between checks of what is wrong with this node.
constexpr auto look_interval = 1s;

constexpr auto monitor_stop_delay = 100ms;

} // namespace

// -- initialization -----------------------------------------------------------

void state_monitor_state::init(state_monitor_options xs) {
  options = std::move(xs);
  limits = options.limits;
  pauses.emplace(options.backoff_min, options.backoff_max);
  rng.seed(options.seed != 0 ? options.seed : std::random_device{}());
  cache.emplace(options.cluster, options.cache);
  auto& saved = options.saved;
  if (saved.cluster == options.cluster && saved.version != list_version{}) {
    std::optional<std::chrono::milliseconds> age;
    if (saved.confirmed_ms > 0)
      age.emplace(std::max<int64_t>(0, wall_clock_ms() - saved.confirmed_ms));
    cache->load(saved.rows, saved.version, age, now());
    log::info(
      "{} knows {} healthy nodes from before its start; this list is {}", name,
      cache->healthy().size(),
      age ? format_duration(*age) + " old" : "not confirmed");
  }
  options.saved = {};
  saved_at = now();
  schedule_tick();
}

// -- finding the centre -------------------------------------------------------

void state_monitor_state::on_place(node_place& x) {
  place = std::move(x);
  at = phase::searching;
  on_connect(number);
}

void state_monitor_state::on_connect(uint64_t which) {
  if (which != number)
    return;
  if (stopping)
    return self->quit(std::move(end_reason));
  if (at != phase::searching)
    return;
  self
    ->request(place.finder, caf::duration{find_timeout},
              caf::connect_atom::value, std::string{cluster_group})
    .then(
      [this, which](directory_actor& x) {
        if (which == number)
          register_with(x);
      },
      [this, which](const caf::error&) {
        if (which == number)
          lose("no manager can be reached");
      });
}

void state_monitor_state::register_with(const directory_actor& x) {
  at = phase::registering;
  directory = x;
  proto::Registration registration;
  registration.set_cluster(options.cluster);
  registration.set_node(options.start.node);
  registration.set_incarnation(options.start.incarnation);
  registration.set_protocol(protocol_version);
  registration.set_is_twin(is_twin);
  registration.set_cluster_id(*options.cluster_id);
  registration.set_kept_work(kept_work);
  registration.set_card(place.card.SerializeAsString());
  // If a slow disk delays the registration further, the next try finds it.
  auto patience
    = std::min<std::chrono::nanoseconds>(options.answer_timeout, limits.late());
  self
    ->request(directory, caf::duration{patience}, std::move(registration),
              caf::actor_cast<state_monitor_actor>(self))
    .then(
      [this, which = number](const proto::RegistrationReply& reply,
                             const information_centre_actor& found) {
        if (which == number)
          on_registered(reply, found);
      },
      [this, which = number](const caf::error& err) {
        if (which == number)
          lose("the manager did not answer the registration: "
               + self->system().render(err));
      });
}

void state_monitor_state::on_registered(const proto::RegistrationReply& x,
                                        const information_centre_actor& found) {
  if (stopping && x.has_error())
    return forget_centre();
  if (x.has_error()) {
    auto why = to_error(x.error());
    if (why.code == ec::conflict) {
      log::error("{}: {}", name, why.message);
      forget_centre();
      return options.over();
    }
    if (x.is_other_cluster()) {
      // The next registration comes soon, and names the work.
      auto named
        = std::exchange(kept_work, options.meet_other_cluster(x.cluster_id()));
      return named.empty() || kept_work.empty() ? lose(why.message)
                                                : refused(why.message);
    }
    is_twin |= why.code == ec::overloaded;
    if (why.code == ec::not_leader)
      return look_further(why.message);
    // The centre has ended or could not write: no reason to wait long.
    return why.code == ec::deadline_exceeded ? lose(why.message)
                                             : refused(why.message);
  }
  if (!found)
    return lose("the manager's answer was incomplete");
  at = phase::registered;
  kept_work.clear();
  options.joined(x.cluster_id());
  options.registered();
  last_refusal.clear();
  centre = found;
  self->monitor(centre);
  if (stopping)
    return leave();
  if (x.limit_ms() > 0)
    limits.limit = std::chrono::milliseconds{x.limit_ms()};
  // With longer pauses, this node could be silent for too long.
  auto longest
    = std::chrono::floor<std::chrono::milliseconds>(limits.interval());
  pauses.emplace(options.backoff_min,
                 std::clamp(longest, options.backoff_min, options.backoff_max));
  log::info(
    "{} registered node {}; it is declared down after {} without a keep-alive",
    name, options.start.node, format_duration(limits.limit));
  cache->centre_found();
  // `coppice status` waits for the first report. The limit counts from here on,
  // and may be shorter than the old interval.
  on_tick(scheduled);
}

void state_monitor_state::lose(const std::string& why) {
  forget_centre();
  auto pause = pauses->after_loss(rng());
  if (pauses->loss_is_news())
    log::warn("{} has no connection to the cluster's leader: {}; {}", name, why,
              describe_age());
  self->delayed_send(self, pause, caf::connect_atom::value, number);
}

void state_monitor_state::refused(const std::string& why) {
  forget_centre();
  if (std::exchange(last_refusal, why) != why)
    log::warn("{}: the cluster refuses this node: {}", name, why);
  self->delayed_send(self, options.refused_pause, caf::connect_atom::value,
                     number);
}

void state_monitor_state::look_further(const std::string& why) {
  forget_centre();
  auto pause = pauses->after_follower(rng());
  if (pauses->election_is_news())
    log::warn("{} finds no leader of the cluster: {}", name, why);
  self->delayed_send(self, pause, caf::connect_atom::value, number);
}

void state_monitor_state::forget_centre() {
  ++number;
  at = phase::searching;
  if (centre)
    self->demonitor(centre.address());
  centre = nullptr;
  directory = nullptr;
  if (stopping)
    self->quit(std::move(end_reason));
}

void state_monitor_state::on_down(const caf::down_msg& x) {
  if (centre && x.source == centre.address())
    return lose("the connection was lost");
  // A local listener has ended.
  listeners.erase(
    std::remove_if(listeners.begin(), listeners.end(),
                   [&](auto& y) { return y.address() == x.source; }),
    listeners.end());
}

// -- keep-alive ---------------------------------------------------------------

void state_monitor_state::schedule_tick() {
  self->delayed_send(self, limits.interval(), atom::tick::value, ++scheduled);
}

void state_monitor_state::on_tick(uint64_t which) {
  if (which != scheduled)
    return;
  schedule_tick();
  if (now() >= next_look) {
    next_look = now() + look_interval;
    auto all = options.find_troubles();
    std::ranges::move(options.disk->troubles(now()), std::back_inserter(all));
    options.troubles->set(std::move(all));
    options.check_leaving();
    disk = options.measure_disk();
    if (disk)
      disk->set_health(options.disk->health(now()));
  }
  if (at != phase::registered)
    return;
  keep_alive();
  query();
}

void state_monitor_state::keep_alive() {
  proto::KeepAlive x;
  x.set_node(options.start.node);
  x.set_incarnation(options.start.incarnation);
  for (auto& trouble : options.troubles->get())
    x.add_troubles(std::move(trouble));
  for (auto& other : options.disk->lagging())
    x.add_lagging(std::move(other));
  if (disk)
    *x.mutable_disk() = *disk;
  if (options.measure_resources)
    *x.mutable_resources() = options.measure_resources();
  auto asked = now();
  // A centre that hangs soon has a successor, which gives this node one limit
  // to be heard from: waiting must not use that up.
  self->request(centre, caf::duration{limits.late()}, std::move(x))
    .then(
      [this, which = number, asked](const proto::KeepAliveAck& ack) {
        if (which == number)
          on_alive(ack, asked);
      },
      [this, which = number](const caf::error& err) {
        if (which == number)
          lose("a keep-alive was not answered: " + self->system().render(err));
      });
}

void state_monitor_state::on_alive(const proto::KeepAliveAck& x,
                                   time_point asked) {
  auto had_age = cache->age(now()).has_value();
  switch (static_cast<admission>(x.admission())) {
    case admission::known:
      options.joined(x.cluster_id());
      cache->confirmed(from_message(x.version()), asked);
      cluster_time->set(x.state_ms() != 0 ? x.state_ms() : wall_clock_ms(),
                        now());
      query();
      if (!had_age || now() - saved_at >= options.save_interval)
        save({});
      return;
    case admission::over:
      log::error(
        "{}: node {} must restart: a newer process with the same node.id has "
        "registered, or this node was reported to have left the cluster",
        name, options.start.node);
      forget_centre();
      return options.over();
    default:
      // This node was believed to be down, or is not told of changes.
      auto again = directory;
      forget_centre();
      register_with(again);
  }
}

// -- the list -----------------------------------------------------------------

void state_monitor_state::query() {
  if (at != phase::registered || !cache->query_due(now()))
    return;
  proto::NodeQuery x;
  x.set_node(options.start.node);
  x.set_incarnation(options.start.incarnation);
  *x.mutable_version() = to_message(cache->version());
  x.set_asked(now().time_since_epoch().count());
  self->send(centre, std::move(x));
}

void state_monitor_state::on_part(const proto::NodeChangesPart& x) {
  auto whole = parts.add(from_message(x));
  if (!whole)
    return;
  if (whole->cluster != options.cluster || !is_sound(*whole)) {
    log::debug("{} ignores invalid changes to the list of nodes", name);
    return;
  }
  auto before = cache->version();
  auto had_age = cache->age(now()).has_value();
  auto news = cache->apply(*whole);
  if (x.asked() != 0) {
    auto asked = time_point{time_point::duration{x.asked()}};
    cache->confirmed(whole->version, std::min(asked, now()));
  }
  // Without the first confirmation, the next start could not give an age.
  if (had_age && news.empty() && cache->version() == before)
    return;
  tell(news);
  save(std::move(news));
}

void state_monitor_state::save(std::vector<node_entry> rows) {
  saved_at = now();
  if (!options.saver.get())
    return;
  saved_view x;
  x.cluster = options.cluster;
  x.rows = std::move(rows);
  x.version = cache->version();
  if (auto age = cache->age(now()))
    x.confirmed_ms = wall_clock_ms() - age->count();
  self->send(options.saver.get(), std::move(x));
}

void state_monitor_state::tell(const std::vector<node_entry>& rows) {
  if (rows.empty())
    return;
  node_news news{std::make_shared<const std::vector<node_entry>>(rows),
                 cluster_time};
  for (auto& x : listeners)
    self->send(x, news);
}

void state_monitor_state::on_listener(const node_listener& x) {
  listeners.push_back(x);
  self->monitor(x);
  self->send(
    x, node_news{std::make_shared<const std::vector<node_entry>>(cache->rows()),
                 cluster_time});
}

// -- clients ------------------------------------------------------------------

std::string state_monitor_state::describe_age() const {
  auto age = cache->age(now());
  return age ? "node " + options.start.node + "'s list of nodes is "
                 + format_duration(*age) + " old"
             : "node " + options.start.node + " has no list of nodes yet";
}

caf::result<proto::Reply>
state_monitor_state::on_request(const proto::Request& x) {
  if ((x.has_tree() || x.has_part()) && options.parts)
    return self->delegate(options.parts, x);
  if (x.has_service_log() && options.service_logs.get())
    return self->delegate(options.service_logs.get(), x);
  if (auto host = x.has_attach_service() ? options.attach_host() : api_actor{})
    return self->delegate(host, x);
  auto is_for_environments = x.has_environments() || x.has_remove_environment();
  if (is_for_environments && options.environments)
    return self->delegate(options.environments(), x);
  if (x.has_service_log() || x.has_attach_service() || is_for_environments)
    return refusal(ec::not_found,
                   "node " + options.start.node + " is not a worker");
  if (x.has_node_tasks()) {
    if (auto own = options.own_cluster())
      return self->delegate(own, request_in(x.node_tasks()));
    return refusal(ec::not_found, "node " + options.start.node
                                    + " has not started any trigger by itself");
  }
  if (x.has_stop_node()) {
    log::info("node {} will stop: a client requested it", options.start.node);
    // The answer has to leave before the connection ends.
    self->delayed_send(self, monitor_stop_delay, atom::retire::value);
    proto::Reply farewell;
    farewell.mutable_stop()->set_node(options.start.node);
    return farewell;
  }
  if (!x.has_nodes())
    return refusal(ec::protocol_violation,
                   "the state monitor does not know this request");
  proto::Reply reply;
  auto& out = *reply.mutable_nodes();
  std::optional<int64_t> shift_ms;
  if (cluster_time->is_set())
    shift_ms = wall_clock_ms() - cluster_time->at(now());
  for (auto& row : cache->rows())
    describe(row, shift_ms, *out.add_nodes());
  auto age = describe_age();
  age.front() = to_upper(age.front());
  out.add_notes(age + ".");
  return reply;
}

// -- the end ------------------------------------------------------------------

void state_monitor_state::on_exit(caf::exit_msg& x) {
  if (std::exchange(stopping, true))
    return;
  end_reason = std::move(x.reason);
  if (at == phase::registered)
    return leave();
  if (at != phase::registering)
    return self->quit(std::move(end_reason));
  // The cluster may count on this node already, and the answer to its
  // registration says where to leave.
  self->delayed_send(self, options.leave_timeout, caf::connect_atom::value,
                     number);
}

void state_monitor_state::leave() {
  proto::Leave x;
  x.set_node(options.start.node);
  x.set_incarnation(options.start.incarnation);
  at = phase::idle; // No keep-alive may follow.
  ++number;         // Nor does an answer to an earlier one matter.
  auto quit = [this] { self->quit(std::move(end_reason)); };
  self->request(centre, caf::duration{options.leave_timeout}, std::move(x))
    .then([quit](const proto::LeaveAck&) { quit(); },
          [quit](const caf::error&) { quit(); });
}

// -- state_monitor ------------------------------------------------------------

state_monitor_impl::behavior_type
state_monitor(observed_pointer<state_monitor_impl, state_monitor_state> self,
              state_monitor_options options) {
  self->state.init(std::move(options));
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->set_exit_handler([self](caf::exit_msg& x) { self->state.on_exit(x); });
  self->tell = [self] { return inspect_state(self->state); };
  return {
    [self](const proto::NodeChangesPart& x) { self->state.on_part(x); },
    [self](const node_listener& x) { self->state.on_listener(x); },
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](node_place& x) { self->state.on_place(x); },
    [self](caf::connect_atom, uint64_t which) {
      self->state.on_connect(which);
    },
    [self](atom::tick, uint64_t which) { self->state.on_tick(which); },
    [self](atom::retire) { self->state.options.stop(); },
  };
}

// -- cluster_view_saver -------------------------------------------------------

view_saver::behavior_type
cluster_view_saver(view_saver::pointer, std::shared_ptr<cluster_view> store) {
  return {
    [store](const saved_view& x) {
      if (auto done = store->save(x); !done)
        log::warn("cannot save the list of nodes for the next start: {}",
                  to_string(done.error()));
    },
  };
}

} // namespace coppice
