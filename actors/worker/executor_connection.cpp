// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that talks to its manager.

#include "actors/worker/executor.hpp"
#include "runtime/dispatch/offer_messages.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/label_rules.hpp"
#include "storage/tables/tables.hpp"

#include <caf/error.hpp>

#include <unistd.h>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// How long news waits for more news while attempts run.
constexpr auto flush_interval = 2ms;

std::string host_name() {
  char buffer[256] = {};
  ::gethostname(buffer, sizeof(buffer) - 1);
  return buffer;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void executor_state::on_connect(uint64_t serial) {
  if (serial != link.serial || link.state != phase::searching)
    return;
  if (!options.is_registered())
    return search_in(registration_pause);
  self
    ->request(options.finder, caf::duration{find_timeout},
              caf::connect_atom::value, shard_group(options.shard))
    .then(
      [this, serial](directory_actor& x) {
        if (serial == link.serial)
          handle([&] { greet(std::move(x)); });
      },
      [this, serial](caf::error&) {
        if (serial == link.serial)
          handle([&] { lose("no manager can be reached"); });
      });
}

void executor_state::on_down(const caf::down_msg& x) {
  if (x.source == link.directory || x.source == link.scheduler
      || x.source == link.tracker)
    lose("the connection was lost");
}

void executor_state::on_flush() {
  flush_scheduled = false;
  quit_if_done(step.now);
  if (!connected())
    return keep_words();
  auto now = self->clock().now();
  auto idle = runner->attempts().empty() && link.in_flight == 0;
  if (idle || now - flushed_at >= flush_interval) {
    flushed_at = now;
    send_news();
    return;
  }
  flush_scheduled = true;
  self->delayed_send(self, flush_interval - (now - flushed_at),
                     caf::flush_atom::value);
}

void executor_state::on_assignments(const proto::Assignments& x) {
  // Anything else was sent before this connection began. The hello told the
  // manager that those attempts never arrived.
  if (!connected() || x.number() != link.seen + 1) {
    log::warn("{} rejects assignments {}: they belong to an earlier connection",
              label(), x.number());
    for (auto& it : x.items())
      runner->reject(step, to_attempt_key(it.ref()),
                     "the assignment arrived too late");
  } else {
    link.seen = x.number();
    for (auto& it : x.items())
      runner->assign(step, it, x.can_adopt());
    if (x.has_savings())
      runner->reserve(step, read_savings(x.savings().items()));
  }
  schedule_flush();
}

void executor_state::renewed(std::chrono::nanoseconds sent) {
  link.renewed = std::max(link.renewed, sent);
  // Early enough that nothing runs when the manager may assume so.
  auto end = link.renewed + link.lease - link.lease / 5 - tick_interval();
  runner->set_lease_end(end);
  exclusive_end->set(end);
}

// -- checkpoints --------------------------------------------------------------

void executor_state::perform(worker_actions::load_chunk& x) {
  auto key = to_attempt_key(x.request.ref());
  auto serial = link.serial;
  self
    ->request(link.tracker, caf::duration{options.chunk_timeout},
              std::move(x.request))
    .then(
      [this, serial, key](const proto::CheckpointChunk& chunk) {
        if (serial == link.serial)
          handle([&] { runner->on_chunk_loaded(step, key, chunk); });
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          handle([&] {
            lose("a checkpoint was not sent: " + self->system().render(err));
          });
      });
}

void executor_state::perform(worker_actions::save_chunk& x) {
  auto serial = link.serial;
  self
    ->request(link.tracker, caf::duration{options.chunk_timeout},
              std::move(x.request))
    .then(
      [this, serial, key = x.key](const proto::CheckpointOutcome& outcome) {
        if (serial != link.serial)
          return;
        auto code = static_cast<ec>(outcome.error().code());
        // The next leader gets all of it again.
        if (code == ec::not_leader || code == ec::deadline_exceeded)
          handle([&] {
            lose("a checkpoint was not stored: " + outcome.error().message());
          });
        else
          handle([&] { runner->on_chunk_saved(step, key, outcome); });
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          handle([&] {
            lose("a checkpoint was not stored: " + self->system().render(err));
          });
      });
}

// -- parts: finding a manager -------------------------------------------------

void executor_state::search_in(ms pause) {
  self->delayed_send(self, pause, caf::connect_atom::value, link.serial);
}

void executor_state::greet(directory_actor x) {
  runner->check_lease(step);
  link.directory = std::move(x);
  link.state = phase::greeting;
  self->monitor(link.directory);
  proto::Hello hello;
  hello.set_node(options.node);
  hello.set_cluster(options.cluster);
  hello.set_incarnation(options.incarnation);
  hello.set_protocol(protocol_version);
  hello.set_format(tables_format);
  hello.set_connection(link.serial);
  for (auto& [kind, info] : runner->options().kinds)
    *hello.add_kinds() = info;
  for (auto& label : options.labels)
    hello.add_labels(label);
  hello.set_slots(options.slots);
  hello.set_shard(options.shard);
  hello.set_host(host_name());
  hello.set_pid(static_cast<uint64_t>(::getpid()));
  runner->table().fill(hello);
  for (auto& end : inherited)
    *hello.add_finishes() = end;
  auto serial = link.serial;
  auto asked = options.boot_time();
  self
    ->request(link.directory, caf::duration{options.answer_timeout},
              std::move(hello), caf::actor_cast<worker_actor>(self))
    .then(
      [this, serial, asked](proto::Welcome& welcome,
                            job_scheduler_actor& scheduler,
                            task_tracker_actor& tracker) {
        if (serial == link.serial)
          handle([&] { on_welcome(welcome, scheduler, tracker, asked); });
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          handle([&] {
            lose("the manager did not answer: " + self->system().render(err));
          });
      });
}

void executor_state::on_welcome(const proto::Welcome& x,
                                const job_scheduler_actor& scheduler,
                                const task_tracker_actor& tracker,
                                std::chrono::nanoseconds asked) {
  if (x.has_error()) {
    if (static_cast<ec>(x.error().code()) == ec::not_leader)
      look_further(x.error().message());
    else
      lose("the manager refuses it: " + x.error().message());
    return;
  }
  if (!scheduler || !tracker) {
    lose("the manager's answer was incomplete");
    return;
  }
  inherited.clear();
  kept = 0;
  forget_last_words(paths.data_dir);
  link.state = phase::connected;
  link.scheduler = scheduler;
  link.tracker = tracker;
  if (x.lease_ms() > 0)
    link.lease = ms{x.lease_ms()};
  renewed(asked);
  note_shards(x.shards());
  self->monitor(link.scheduler);
  self->monitor(link.tracker);
  log::info("{} is connected to a manager and holds {} attempts", label(),
            runner->table().running() + runner->table().finished());
  runner->on_connected(step, x);
  if (runner->table().news())
    send_report();
  send_pull();
}

void executor_state::note_shards(uint32_t n) {
  if (n <= shards)
    return;
  shards = n;
  options.on_shards(n);
}

void executor_state::look_further(const std::string& why) {
  forget_handles();
  auto pause = pauses.after_follower(rng());
  if (pauses.election_is_news())
    log::warn("{} finds no leader: {}", label(), why);
  search_in(pause);
}

void executor_state::lose(const std::string& why) {
  forget_handles();
  auto pause = pauses.after_loss(rng());
  if (pauses.loss_is_news())
    log::warn("{} has no connection to a manager: {}", label(), why);
  else
    log::debug("{} has no connection to a manager: {}", label(), why);
  search_in(pause);
}

void executor_state::forget_handles() {
  if (link.directory)
    self->demonitor(link.directory.address());
  if (link.scheduler)
    self->demonitor(link.scheduler.address());
  if (link.tracker)
    self->demonitor(link.tracker.address());
  connection next;
  next.serial = link.serial + 1;
  // As far as this node knows, its last lease is still valid.
  next.lease = link.lease;
  next.renewed = link.renewed;
  link = std::move(next);
  runner->on_disconnected(step);
  keep_words();
}

// -- parts: news --------------------------------------------------------------

void executor_state::schedule_flush() {
  step.add(worker_actions::schedule_flush{});
}

void executor_state::send_news() {
  while (runner->table().urgent() && link.in_flight < max_reports_in_flight)
    send_report();
  if (link.pulled != state_to_pull())
    send_pull();
}

void executor_state::send_keepalive() {
  runner->check_lease(step);
  proto::Report x;
  x.set_node(options.node);
  x.set_incarnation(options.incarnation);
  reported_at = self->clock().now();
  auto serial = link.serial;
  auto sent = options.boot_time();
  self
    ->request(link.tracker, caf::duration{options.answer_timeout}, std::move(x))
    .then(
      [this, serial, sent](const proto::ReportAck& ack) {
        if (serial != link.serial)
          return;
        if (ack.has_error()) {
          handle([&] {
            lose("a keep-alive was refused: " + ack.error().message());
          });
          return;
        }
        handle([&] {
          renewed(sent);
          note_shards(ack.shards());
          runner->on_drain_orders(step, ack);
        });
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          handle([&] {
            lose("a keep-alive was not answered: "
                 + self->system().render(err));
          });
      });
}

void executor_state::send_report() {
  // Reports that wait for the manager's disk must not delay the keep-alive.
  if (link.in_flight >= max_reports_in_flight)
    return send_keepalive();
  runner->check_lease(step);
  proto::Report x;
  x.set_node(options.node);
  x.set_incarnation(options.incarnation);
  x.set_number(++link.reports);
  runner->fill(x);
  ++link.in_flight;
  reported_at = self->clock().now();
  auto serial = link.serial;
  auto number = link.reports;
  auto sent = options.boot_time();
  self
    ->request(link.tracker, caf::duration{options.answer_timeout}, std::move(x))
    .then(
      [this, serial, number, sent](const proto::ReportAck& ack) {
        if (serial == link.serial)
          handle([&] { on_ack(number, ack, sent); });
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          handle([&] {
            lose("a report was not answered: " + self->system().render(err));
          });
      });
}

void executor_state::on_ack(uint64_t number, const proto::ReportAck& x,
                            std::chrono::nanoseconds sent) {
  if (x.has_error()) {
    lose("a report was refused: " + x.error().message());
    return;
  }
  --link.in_flight;
  // Not earlier: a manager may welcome a worker but refuse its reports.
  pauses.found();
  renewed(sent);
  note_shards(x.shards());
  runner->on_drain_orders(step, x);
  runner->on_acknowledged(step, number);
  if (runner->table().urgent() || link.pulled != state_to_pull())
    schedule_flush();
  if (stopping)
    quit_if_done(self->clock().now());
}

void executor_state::send_pull() {
  proto::Pull x;
  x.set_node(options.node);
  x.set_incarnation(options.incarnation);
  // In this order: a saving ends only after its task has taken the room.
  auto news = options.pool->news_for(options.shard);
  holdings held;
  auto slots = runner->offer(step, &held);
  write_offer(slots, news, x);
  write_holdings(held, x);
  for (auto [product, were_short] : runner->take_recent_ends())
    (*x.mutable_ended())[product] = were_short;
  x.set_seen(link.seen);
  x.set_connection(link.serial);
  for (auto& [kind, info] : runner->options().kinds)
    x.add_kinds(kind);
  for (auto& label : options.labels)
    x.add_labels(label);
  for (auto& label : options.tools)
    x.add_labels(label);
  x.add_labels(std::string{runs_scripts_label});
  x.add_labels(std::string{books_resources_label});
  x.add_labels(std::string{moves_files_label});
  x.add_labels(std::string{resumes_label});
  x.add_labels(std::string{preempts_label});
  link.pulled.emplace(slots, std::move(news.line), news.is_shared, x.seen());
  pulled_at = self->clock().now();
  self->send(link.scheduler, std::move(x), caf::actor_cast<worker_actor>(self));
}

executor_state::pull_state executor_state::state_to_pull() const {
  auto news = options.pool->news_for(options.shard);
  return {runner->offer(step), std::move(news.line), news.is_shared, link.seen};
}

} // namespace coppice
