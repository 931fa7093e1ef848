// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/state_replicator.hpp"

#include "actors/failed_check.hpp"
#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/rows/task_tables.hpp"

#include <google/protobuf/arena.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// Interval at which an idle leader records the state time.
constexpr auto time_mark_interval = std::chrono::minutes{1};

/// Returns whether *x* adds to the stored data.
bool grows(const proto::Command& x) {
  return x.has_submit() || x.has_checkpoint() || x.journal().has_append()
         || x.journal().has_snapshot() || x.store_files().objects_size() > 0;
}

proto::Outcome refused(const error& why) {
  proto::Outcome x;
  set_error(*x.mutable_error(), why);
  return x;
}

void answer(std::vector<state_replicator_state::promise>& xs,
            const proto::Outcome& what) {
  for (auto& x : xs)
    x.deliver(what);
}

} // namespace

// -- initialization -----------------------------------------------------------

result<> state_replicator_state::init(state_replicator_options xs,
                                      std::shared_ptr<log_store> log,
                                      std::shared_ptr<tables> db) {
  options = std::move(xs);
  log_disk = std::move(log);
  store = std::move(db);
  trimmed = store->durable_index();
  auto known = store->read(
    [](const table_view& view, uint64_t) { return get_format(view); });
  if (!known && !store->damage())
    return known.as_failure();
  take_format(known ? known.value() : 0);
  auto started = COPPICE_TRY(replica::start(
    options.raft, *log_disk, store->position(), self->clock().now()));
  member.emplace(std::move(started));
  if (auto why = store->damage())
    lose_tables(*why);
  share_members();
  started_at = self->clock().now();
  cutter.emplace(options.max_part_bytes);
  joiner.emplace(options.max_message_bytes);
  schedule_tick(self, options.tick);
  self->send(self, atom::flush::value);
  flush_scheduled = true;
  return ok();
}

void state_replicator_state::refuse_start(const error& why) {
  if (why.code == ec::corrupt_store)
    return lose_log(
      log_disk->damage().value_or(file_is_damaged(options.dir, why.message)));
  log::error("{} cannot start: {}", name, to_string(why));
  self->quit(caf::make_error(caf::sec::runtime_error));
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Outcome>
state_replicator_state::on_command(proto::Command& x) {
  auto size = x.ByteSizeLong();
  if (auto why = refuse(x, size))
    return refused(*why);
  waiting_bytes += size;
  waiting.push_back(
    {std::move(x), size, self->make_response_promise<proto::Outcome>()});
  schedule_flush();
  return waiting.back().answer;
}

void state_replicator_state::schedule_flush() {
  // Behind everything in the mailbox, so that all of it becomes one turn.
  if (!std::exchange(flush_scheduled, true))
    self->send(self, atom::flush::value);
}

std::optional<error> state_replicator_state::refuse(const proto::Command& x,
                                                    size_t size) const {
  if (size > options.raft.max_entry_bytes - 64)
    return error{ec::invalid_argument,
                 "this change has " + std::to_string(size)
                   + " bytes, more than fit into one entry of the log"};
  if (waiting_bytes + size > options.max_waiting_bytes)
    return error{ec::overloaded, "too many changes are waiting for the disk of "
                                 "this manager; try again later"};
  if (disk_gone)
    return error{
      ec::storage_failure,
      "the data folder of this manager was deleted while it ran, so it can no "
      "longer store anything: save what it has with 'coppice backup'"};
  if (disk_full && grows(x)) {
    std::string why;
    for (auto& trouble : options.troubles->get())
      why += "; " + trouble;
    return error{
      ec::storage_failure,
      "less than storage.reserve is free on the disk of " + options.dir.string()
        + ": free some space; nothing that was accepted is lost" + why};
  }
  return std::nullopt;
}

caf::result<proto::Outcome> state_replicator_state::on_barrier() {
  waiting_barriers.push_back(self->make_response_promise<proto::Outcome>());
  schedule_flush();
  return waiting_barriers.back();
}

void state_replicator_state::on_peer(proto::PeerMessage& x) {
  if (x.has_tables_wanted())
    return on_tables_wanted(x);
  if (x.has_tables_part())
    return on_tables_part(x);
  auto ignore = [this](const error& why) {
    log::debug("{} ignores a message from another manager: {}", options.group,
               to_string(why));
  };
  auto whole = joiner->join(std::move(x));
  if (!whole)
    return ignore(whole.error());
  if (!whole.value())
    return;
  auto message = decode_peer_message(*whole.value());
  if (!message)
    return ignore(message.error());
  auto taken = member->receive(message.value(), self->clock().now());
  if (!taken && member->has_lost_entries())
    return lose_entries(taken.error());
  if (!taken && taken.error().code != ec::protocol_violation)
    return stop(taken.error());
  if (!taken)
    return ignore(taken.error());
  schedule_flush();
}

void state_replicator_state::on_link(peer_link_state& x) {
  if (x.replica)
    peers[x.member] = {std::move(x.replica), x.format, x.is_fit};
  else if (peers.erase(x.member) > 0)
    member->lost_link(x.member, self->clock().now());
}

void state_replicator_state::on_listener(lead_listener x) {
  listener = std::move(x);
  told.reset();
  roster_changed = true;
  tell_listener();
}

void state_replicator_state::on_facts(cluster_facts& x) {
  options.managers = std::move(x.managers);
  options.format = x.format;
}

void state_replicator_state::on_flush() {
  flush_scheduled = false;
  // While the disk refuses writes, new commands stay where their size is
  // limited. A member that is alone needs no disk to prove that it leads.
  if (!failing)
    propose_waiting();
  if (!failing || member->alone())
    propose_barriers();
  if (!failing)
    end_turn();
}

void state_replicator_state::on_tick() {
  schedule_tick(self, is_at_rest() ? options.resting_tick : options.tick);
  auto now = self->clock().now();
  watch_disk();
  shun_damage();
  if (care.has_lost_log)
    return;
  yield_lead();
  tell_listener();
  if (member->has_tables())
    store->flush_due(now);
  look_after_tables();
  if (auto done = trim_log(); !done)
    return fail(done.error());
  if (auto done = review_members(); !done)
    return fail(done.error());
  if (now >= member->next_timeout()) {
    if (auto done = member->tick(now); !done)
      return fail(done.error());
    stuck = true;
  }
  if (std::exchange(stuck, false) || !backlog.empty())
    end_turn();
  if (!failing && !(waiting.empty() && waiting_barriers.empty()))
    schedule_flush();
}

void state_replicator_state::on_exit() {
  // Damage in the last record of the write-ahead file would go unnoticed.
  std::ignore = log_disk->settle();
  if (!member->has_tables())
    return;
  // This only speeds up the next start: what is not flushed is in the log.
  if (auto done = store->flush_now(); !done)
    log::warn("{} could not flush its tables to disk, so its next start takes "
              "longer: {}",
              options.group, to_string(done.error()));
}

// -- a turn -------------------------------------------------------------------

void state_replicator_state::propose_waiting() {
  flight next;
  size_t size = 0;
  for (auto& x : std::exchange(waiting, {})) {
    if (!are_chunks_safe(x.command)) {
      x.answer.deliver(refused(
        {ec::not_found, "the set of managers changed during the transfer"}));
      continue;
    }
    if (size > 0 && size + x.bytes > options.pack_bytes) {
      propose_entry(std::exchange(next, {}));
      size = 0;
    }
    size += x.bytes;
    next.entry.add_commands()->Swap(&x.command);
    next.answers.push_back(std::move(x.answer));
  }
  waiting_bytes = 0;
  if (next.entry.commands_size() > 0)
    propose_entry(std::move(next));
}

void state_replicator_state::set_times(proto::Entry& x) const {
  x.set_date_ms(wall_clock_ms());
  if (store->clock().runs())
    x.set_wall_ms(store->clock().at(self->clock().now()));
}

void state_replicator_state::look_after_clock() {
  auto now = self->clock().now();
  store->clock().lead(member->ready_to_lead() ? member->term() : 0, now, [&] {
    proposed_at = now;
    auto read = store->read(
      [](const table_view& view, uint64_t) { return get_time(view).state_ms; });
    if (!read)
      fail(read.error());
    // The state time of a new cluster begins at the current date.
    return std::max<int64_t>(read ? read.value() : 0,
                             is_new() ? wall_clock_ms() : 0);
  });
  // State time that is not recorded is lost with this process.
  if (store->clock().runs() && now - proposed_at >= time_mark_interval)
    propose_entry({});
}

void state_replicator_state::propose_entry(flight x) {
  // A member that lacks entries knows neither the time nor the table format.
  if (!member->ready_to_lead())
    return answer(x.answers,
                  refused({ec::not_leader, "this manager is not the leader"}));
  proposed_at = self->clock().now();
  set_times(x.entry);
  std::string data;
  x.entry.SerializeToString(&data);
  // An entry that replicas could not read would stop all of them for good.
  google::protobuf::Arena memory;
  auto* read = google::protobuf::Arena::CreateMessage<proto::Entry>(&memory);
  if (!read->ParseFromString(data)) {
    if (!parse_message(x.entry, data))
      return answer(x.answers,
                    refused({ec::invalid_argument,
                             "the command could not be read by a replica"}));
    x.entry.SerializeToString(&data);
  }
  auto where = member->propose(std::move(data));
  if (!where) {
    for (auto& answer : x.answers)
      answer.deliver(refused(where.error()));
    return;
  }
  x.where = where.value();
  flights.push_back(std::move(x));
}

void state_replicator_state::propose_barriers() {
  if (waiting_barriers.empty())
    return;
  auto xs = std::exchange(waiting_barriers, {});
  if (!member->ready_to_lead())
    return answer(xs,
                  refused({ec::not_leader, "this manager is not the leader"}));
  if (member->alone())
    return answer(xs, {});
  // Any entry that was proposed after the request will do.
  auto last = log_position{member->last_index(), member->term()};
  if (!flights.empty() && flights.back().where.index > last.index) {
    last = flights.back().where;
  } else {
    auto proposed = member->propose_barrier();
    if (!proposed)
      return answer(xs, refused(proposed.error()));
    last = proposed.value();
  }
  barriers.push_back({last, std::move(xs)});
}

void state_replicator_state::send_out(peer_message&& x) {
  auto to = peers.find(x.to);
  if (to == peers.end())
    return; // Like a lost message.
  for (auto& part : cutter->cut(encode(x)))
    self->send(to->second.replica, std::move(part));
}

void state_replicator_state::fail_flights() {
  for (auto& x : std::exchange(flights, {}))
    for (auto& y : x.answers)
      y.deliver(caf::make_error(caf::sec::runtime_error));
  for (auto& x : std::exchange(barriers, {}))
    answer(x.answers,
           refused({ec::not_leader, "this manager is no longer the leader"}));
}

void state_replicator_state::end_turn() {
  auto send = [this](peer_message&& x) { send_out(std::move(x)); };
  options.disk->begin_write(options.group, self->clock().now());
  auto ended = member->finish_turn(self->clock().now(), send);
  options.disk->end_write(options.group, ended && ended.value().has_written,
                          self->clock().now());
  if (!ended) {
    if (ended.error().code != ec::storage_failure)
      return fail(ended.error());
    return struggle("log", ended.error());
  }
  // If that fails, `watch_disk` tries again.
  if (!options.raft.had_log && ended.value().has_written)
    options.raft.had_log = options.record_log().has_value();
  if (auto& offer = ended.value().missing_snapshot)
    on_behind(*offer);
  if (ended.value().leadership_lost) {
    log::warn("{}: this manager lost the leadership; the term is now {}",
              options.group, ended.value().term);
    fail_flights();
  }
  if (auto done = apply_committed(); !done) {
    if (done.error().code != ec::storage_failure)
      return fail(done.error());
    return struggle("tables", done.error());
  }
  if (std::exchange(failing, false)) {
    log::info("{} can write again", options.group);
    options.disk->set_failure(options.group, {}, self->clock().now());
  }
  tell_listener();
}

void state_replicator_state::fail(const error& why) {
  // The engine refused an event, or the tables a key.
  if (why.code == ec::invalid_argument)
    return stop(why);
  if (why.code == ec::corrupt_store && shun_damage())
    return;
  log::error("{} failed: {}", options.group, to_string(why));
  self->quit(caf::make_error(caf::sec::runtime_error));
}

void state_replicator_state::stop(const error& why) {
  self->quit(failed_check(why.message));
}

void state_replicator_state::abandon_requests() {
  fail_flights();
  auto why = refused({ec::not_leader, "this manager is no longer the leader"});
  for (auto& x : std::exchange(waiting, {}))
    x.answer.deliver(why);
  answer(waiting_barriers, why);
  waiting_barriers.clear();
}

void state_replicator_state::answer_barriers(uint64_t applied) {
  while (!barriers.empty() && barriers.front().where.index <= applied) {
    answer(barriers.front().answers, {});
    barriers.pop_front();
  }
}

void state_replicator_state::tell_listener() {
  look_after_clock(); // A new leader's actors ask for the time.
  auto is_ready = member->ready_to_lead() && format >= oldest_served_format;
  auto now = lead_change{member->term(), member->leader(), is_ready,
                         member->alone(), options.group};
  if (!listener)
    return;
  if (std::exchange(roster_changed, false)) {
    share_members();
    tell_roster();
  }
  if (told == now)
    return;
  told = now;
  self->send(listener, now);
}

// -- state_replicator ---------------------------------------------------------

state_replicator_impl::behavior_type state_replicator(
  observed_pointer<state_replicator_impl, state_replicator_state> self,
  state_replicator_options options, std::shared_ptr<log_store> log,
  std::shared_ptr<tables> store) {
  auto started
    = self->state.init(std::move(options), std::move(log), std::move(store));
  if (!started) {
    self->state.refuse_start(started.error());
    return state_replicator_impl::behavior_type::make_empty_behavior();
  }
  self->set_exit_handler([self](caf::exit_msg& x) {
    self->state.on_exit();
    self->quit(std::move(x.reason));
  });

  self->tell = [self] { return inspect_state(self->state); };
  return {
    [self](proto::Command& x) { return self->state.on_command(x); },
    [self](atom::barrier) { return self->state.on_barrier(); },
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](proto::PeerMessage& x) { self->state.on_peer(x); },
    [self](peer_link_state& x) { self->state.on_link(x); },
    [self](run_listener& x) {
      self->state.flows = std::move(x);
      self->send(self->state.flows, run_news{});
    },
    [self](lead_listener& x) { self->state.on_listener(std::move(x)); },
    [self](cluster_facts& x) { self->state.on_facts(x); },
    [self](atom::transfer, uint64_t to) { self->state.on_transfer(to); },
    [self](const copied_tables& x) { self->state.on_copied(x); },
    [self](atom::flush) { self->state.on_flush(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
