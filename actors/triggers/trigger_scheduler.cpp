// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/triggers/trigger_scheduler.hpp"

#include "actors/ticks.hpp"
#include "runtime/os/log.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of complaints at a time: they must not push out other events.
constexpr size_t most_complaints = 10;

constexpr size_t longest_complaint = 1'000;

/// Without triggers, events are recorded as handled in steps of this many.
constexpr uint64_t idle_event_step = 100;

/// Number of events that a node may be behind before they are kept for it.
constexpr uint64_t max_node_lag = 5'000;

} // namespace

void trigger_scheduler_state::init(trigger_scheduler_options xs,
                                   std::shared_ptr<const tables> db,
                                   state_replicator_actor log,
                                   api_actor directory) {
  options = std::move(xs);
  store = std::move(db);
  replicator = std::move(log);
  front = std::move(directory);
  planner = trigger_planner{options.self.node, options.batch};
  since = self->clock().now();
  self->send(self, atom::tick::value);
}

// -- what is due --------------------------------------------------------------

void trigger_scheduler_state::on_tick() {
  schedule_tick(self, options.tick);
  has_news |= has_lagging_node;
  on_review();
}

void trigger_scheduler_state::on_review() {
  advance_changes();
  if (busy)
    return;
  auto time = now();
  auto here = options.place ? options.place() : firing_place{};
  auto is_ready = here.is_ready;
  planner.stand_at(std::move(here));
  planner.observe(time);
  if (!planner.is_loaded())
    return load();
  for (auto& [what, answer] : std::exchange(lists, {}))
    answer.deliver(list(what));
  auto last = last_event();
  if (options.place) {
    end_absent();
  } else {
    watch_start(last);
    review_ends();
  }
  tell_followers(last);
  complain(planner.troubles().take_news());
  if (!planner.records().empty())
    return write_records();
  if (has_news && is_ready)
    record();
  auto next = planner.wake();
  auto is_due = (next && *next <= time) || planner.events().is_due(last, time);
  if (!is_due || !is_ready)
    return;
  // A newer leader may know about changes, so prove the lead first.
  busy = true;
  self->request(replicator, caf::infinite, atom::barrier::value)
    .then(
      [this](const proto::Outcome& proven) {
        busy = false;
        if (!proven.has_error())
          start_due();
      },
      [this](const caf::error&) { busy = false; });
}

void trigger_scheduler_state::load() {
  auto read = store->read([this](const table_view& view, uint64_t) {
    planner.load(view, now());
    if (std::exchange(has_begun, true))
      return;
    news.begin(get_count(view, definition_count::version));
    // These nodes may have yet to notice the change of leader.
    for (auto& x : workers_in(get_list_rows(view), get_time(view).date_ms))
      if (x.healthy && !options.place)
        positions.set(x.node, 0, since);
  });
  if (!read)
    return fail(read.error());
  // If the clock was set back, the tables name a time in the future.
  has_news = !planner.triggers().all().empty();
  self->send(self, atom::review::value);
}

void trigger_scheduler_state::fail(const error& why) {
  log::error("{} cannot read the triggers: {}", name, to_string(why));
  on_exit();
  self->quit(caf::make_error(caf::sec::runtime_error));
}

void trigger_scheduler_state::on_exit() {
  for (auto& x : std::exchange(followers, {}))
    x.answer.deliver(refusal(ec::not_leader, "try again"));
  auto deposed
    = refusal(ec::not_leader,
              "this manager no longer leads the cluster group; try again");
  for (auto& [what, answer] : std::exchange(lists, {}))
    answer.deliver(deposed);
  if (changing_at)
    changes.front().answer.deliver(
      refusal(ec::deadline_exceeded,
              "whether this took effect is unknown: the leader has changed"));
  for (auto& x : std::exchange(changes, {}))
    if (x.answer.pending())
      x.answer.deliver(deposed);
  for (auto& [event, f] : std::exchange(delayed_events, {}))
    f(deposed);
  changing_at.reset();
  handover.reset();
}

void trigger_scheduler_state::start_due() {
  // The events of a change may be for triggers that come with it.
  if (mirroring > 0 || (changing_at && !handover->empty()))
    return;
  auto plan = store->read([this](const table_view& view, uint64_t) {
    return planner.next(view, planning_time());
  });
  if (!plan)
    return fail(plan.error());
  auto& runs = plan.value().runs;
  // Events that nobody waits for count as handled, too.
  auto handled = planner.events().handled();
  has_news |= planner.triggers().all().empty()
                ? handled >= recorded_event + idle_event_step
                : handled != recorded_event;
  auto others = std::stable_partition(runs.begin(), runs.end(),
                                      [](auto& x) { return x.is_of_service; });
  claim(
    {std::make_move_iterator(runs.begin()), std::make_move_iterator(others)});
  runs.erase(runs.begin(), others);
  if (!runs.empty())
    submit(std::move(runs));
  else if (plan.value().is_full() || !planner.records().empty())
    self->send(self, atom::review::value);
}

void trigger_scheduler_state::submit(std::vector<due_run> runs) {
  busy = true;
  // A request has one owner.
  std::map<std::string, std::vector<int>> places;
  auto all = std::make_shared<proto::Reply>();
  for (auto place = 0; auto& x : runs) {
    places[x.owner].push_back(place++);
    all->mutable_submit()->add_items();
  }
  auto asked = std::make_shared<const std::vector<due_run>>(std::move(runs));
  auto open = std::make_shared<size_t>(places.size());
  for (auto& [owner, own] : places) {
    proto::Request request;
    request.set_by(author_for(owner));
    for (auto place : own)
      request.mutable_submit()->add_specs(
        asked->at(static_cast<size_t>(place)).spec);
    auto on_reply = [this, asked, all, open, own = own](const proto::Reply& x) {
      add_outcomes(x, own, *all->mutable_submit());
      if (--*open == 0)
        settled(*asked, *all);
    };
    // No deadline: the DIRECTORY always answers.
    self->request(front, caf::infinite, std::move(request))
      .then(on_reply, [on_reply](const caf::error& why) {
        on_reply(refusal(to_error(unknown_outcome(why))));
      });
  }
}

void trigger_scheduler_state::settled(const std::vector<due_run>& runs,
                                      const proto::Reply& reply) {
  busy = false;
  has_news = true;
  for (size_t i = 0; i < runs.size(); ++i)
    planner.settled(runs[i], fate_in(reply, i), now());
  on_review();
}

// -- records ------------------------------------------------------------------

void trigger_scheduler_state::record() {
  auto progress = planner.progress(planning_time());
  if (!progress || mirroring > 0)
    return;
  has_news = false;
  // A backlog may have more events for nodes than the tables keep once handled.
  auto seen = positions.seen_by_all(self->clock().now());
  has_lagging_node = progress->handled_event() > max_node_lag
                     && seen < progress->handled_event() - max_node_lag;
  if (has_lagging_node)
    progress->set_handled_event(seen);
  recorded_event = progress->handled_event();
  proto::Command command;
  *command.mutable_definition() = std::move(*progress);
  self->request(replicator, caf::infinite, std::move(command))
    .then([](const proto::Outcome&) { /* The next one repeats it. */ },
          [](const caf::error&) { /* As above. */ });
}

void trigger_scheduler_state::write_records() {
  if (std::exchange(is_recording, true))
    return;
  proto::Command command;
  *command.mutable_definition() = planner.records().seal_first();
  self->request(replicator, caf::infinite, command)
    .then(
      [this, command](const proto::Outcome& outcome) {
        is_recording = false;
        if (outcome.has_error())
          return; // The next tick repeats it.
        planner.records().pop();
        note_failures(command.definition());
        has_news = true;
        on_review();
      },
      [this](const caf::error&) { is_recording = false; });
}

void trigger_scheduler_state::note_failures(const proto::DefinitionCommand& x) {
  std::vector<trigger_troubles::complaint> all;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto firing : x.put_firings()) {
      if (!has_failed_to_start(firing))
        continue;
      firing.set_changed_ms(options.clock());
      planner.note_failure(view, firing);
      all.emplace_back(firing.trigger(), "cannot start: " + firing.note());
    }
  });
  if (!read)
    return fail(read.error());
  complain(all);
}

void trigger_scheduler_state::complain(
  const std::vector<trigger_troubles::complaint>& xs) {
  size_t count = 0;
  for (auto& [trigger, what] : xs) {
    // It is due again and again.
    if (std::exchange(complaints[trigger], what) == what)
      continue;
    auto text
      = clean_utf8("trigger " + trigger + " " + what, longest_complaint);
    log::warn("{}: {}", name, text);
    if (options.place || ++count > most_complaints)
      continue;
    proto::Command command;
    command.mutable_note()->set_text(std::move(text));
    self->request(replicator, caf::infinite, std::move(command))
      .then([](const proto::Outcome&) { /* Informational only. */ },
            [](const caf::error&) { /* As above. */ });
  }
}

// -- trigger_scheduler --------------------------------------------------------

trigger_scheduler_impl::behavior_type trigger_scheduler(
  observed_pointer<trigger_scheduler_impl, trigger_scheduler_state> self,
  trigger_scheduler_options options, std::shared_ptr<const tables> store,
  state_replicator_actor replicator, api_actor front) {
  self->state.init(std::move(options), std::move(store), std::move(replicator),
                   std::move(front));

  return {
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](atom::review) { self->state.on_review(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
