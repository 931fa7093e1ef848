// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests events whose triggers cannot start yet, their idempotency keys, and the
// warnings that users see.

#include "planning/definition_removals.hpp"
#include "planning/triggers/definition_mirror.hpp"
#include "planning/triggers/event_handover.hpp"
#include "planning/triggers/event_relay.hpp"
#include "planning/triggers/node_firings.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "tests/planning/trigger_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A trigger with one pending event, which waits because the only worker is
/// down.
struct backlog_fixture : trigger_fixture {
  explicit backlog_fixture(uint32_t format = tables_format)
    : trigger_fixture({}, format) {
    define(trigger("p/t", "e", true));
    set_worker(false);
    first = emit("e", "k");
    if (format >= oldest_served_format)
      work();
  }

  /// Sends more events than the cluster keeps.
  void flood() {
    for (auto i = 0; i < 10'010; ++i)
      emit("other");
  }

  /// Brings a worker up, and returns how many runs have started.
  size_t starts_once_worker_is_up() {
    set_worker(true);
    work();
    return started.size();
  }

  std::string warning(const std::string& name = "p/t") const {
    return leader.troubles().describe(name, now);
  }

  /// Pauses or resumes the trigger.
  void set_paused(bool is_paused, bool discards = false) {
    proto::DefinitionCommand x;
    *(is_paused ? x.add_pause() : x.add_resume()) = "p/t";
    if (discards)
      x.add_discard("p/t");
    commit(x);
    cluster.read([this](auto& view) {
      leader.changed(view, "p/t", now);
      return 0;
    });
  }

  std::string why_refused(const proto::DefinitionCommand& x) {
    return cluster.read([&](auto& view) {
      auto okay = check_backlogs_kept(view, x);
      return okay ? "" : okay.error().message;
    });
  }

  /// The number of the pending event.
  uint64_t first = 0;
};

} // namespace

CAF_TEST(an event and its key outlast any number of others) {
  backlog_fixture f;
  CAF_CHECK_EQUAL(f.leader.events().handled(), f.first);
  CAF_CHECK_EQUAL(f.warning(),
                  "waits: too few of its nodes are healthy for 'needs'");
  std::string long_key(1'000, 'k');
  auto unseen = f.emit("e", long_key);
  f.flood();
  f.new_leader();
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 2u);
  CAF_CHECK_EQUAL(f.warning(), "");
  for (auto i = 0; i < 20; ++i)
    f.emit("other", long_key + std::to_string(i));
  auto kept
    = f.cluster.read([](auto& view) { return get_events(view, 0, 20'000); });
  CAF_CHECK_EQUAL(kept.size(), 10'000u);
  CAF_CHECK_EQUAL(f.emit("e", "k"), f.first);
  CAF_CHECK_EQUAL(f.emit("e", long_key), unseen);
  CAF_MESSAGE("after the window, a key lasts as long as its event");
  f.pass(backlog_fixture::window_s);
  auto last = f.emit("other", "next");
  CAF_CHECK_EQUAL(f.emit("e", "k"), last + 1);
  CAF_CHECK(f.emit("other", long_key + "0") < last);
}

CAF_TEST(an upgrade keeps what waits and all keys) {
  backlog_fixture f{counts_format};
  CAF_CHECK_EQUAL(f.backlog("p/t"), 0u);
  f.cluster.raise_format(oldest_served_format);
  f.work();
  CAF_CHECK_EQUAL(f.backlog("p/t"), 1u);
  CAF_CHECK_EQUAL(f.emit("e", "k"), f.first);
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 1u);
}

CAF_TEST(a restore keeps events that have started nothing) {
  for (auto format : {counts_format, tables_format}) {
    backlog_fixture f{format};
    f.pass(2 * longest_backup_ms / 1'000);
    f.emit("e");
    f.restore();
    for (auto i = 0; i < 10; ++i)
      f.emit("other");
    if (format < oldest_served_format)
      f.cluster.raise_format(oldest_served_format);
    CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 2u);
  }
}

CAF_TEST(a restore repeats what started while the backup was made) {
  backlog_fixture f;
  f.pass(2 * longest_backup_ms / 1'000);
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 1u);
  f.emit("e");
  f.work();
  auto all = std::exchange(f.started, {});
  f.restore();
  f.work();
  CAF_CHECK_EQUAL(f.started, all);
  f.pass(2 * longest_backup_ms / 1'000);
  f.work();
  f.started.clear();
  f.restore();
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
}

CAF_TEST(an event that is not wanted any more leaves a note) {
  backlog_fixture late;
  auto x = backlog_fixture::trigger("p/t", "e", true);
  x.mutable_schedule()->mutable_within()->set_seconds(1);
  late.define(x);
  backlog_fixture other;
  other.define(backlog_fixture::trigger("p/t", "other"));
  for (auto* f : {&late, &other}) {
    CAF_CHECK_EQUAL(f->starts_once_worker_is_up(), 0u);
    CAF_CHECK_EQUAL(f->backlog("p/t"), 0u);
    CAF_CHECK_EQUAL(f->warning(), "");
    CAF_CHECK(f->given_up("p/t").at(0).state() == proto::SKIPPED);
  }
}

CAF_TEST(a paused trigger keeps emitted events for the resume) {
  backlog_fixture f;
  auto x = backlog_fixture::trigger("p/t", "e", true);
  x.mutable_schedule()->add_on("ended:p/f");
  f.define(x);
  f.work();
  f.set_paused(true);
  f.emit("e");
  f.emit("ended:p/f");
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
  f.new_leader();
  f.emit("e");
  f.work();
  CAF_CHECK_EQUAL(f.backlog("p/t"), 3u);
  CAF_CHECK_EQUAL(f.warning(), "");
  CAF_MESSAGE("they cost no work while they wait");
  CAF_CHECK(!f.leader.events().is_due(0, f.now + 1'000));
  f.set_paused(false);
  f.work();
  CAF_CHECK_EQUAL(f.started.size(), 3u);
  CAF_CHECK_EQUAL(f.backlog("p/t"), 0u);
}

CAF_TEST(discarded events stay away after a restore) {
  backlog_fixture f;
  f.set_paused(true);
  f.emit("e");
  f.set_paused(false, true);
  CAF_CHECK_EQUAL(f.backlog("p/t"), 0u);
  f.restore();
  f.emit("e");
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 1u);
}

CAF_TEST(the trigger of a revoked person is paused and keeps no events) {
  for (auto is_member : {true, false}) {
    backlog_fixture f;
    f.write([&](table_view& view) {
      proto::PersonRow ann;
      ann.set_name("ann");
      ann.set_is_member(true);
      if (is_member)
        put_person(view, ann);
      auto row = get_trigger(view, "p/t").value();
      row.set_owner("ann");
      put_definition(view, row);
    });
    proto::Command revoke;
    revoke.mutable_trust()->set_revoke("ann");
    f.cluster.run(revoke);
    proto::Command event;
    event.mutable_note()->set_text("x");
    event.mutable_note()->set_name("e");
    event.mutable_note()->set_by("token root");
    event.mutable_note()->set_is_by_admin(true);
    f.cluster.run(event);
    f.work();
    CAF_CHECK_EQUAL(f.backlog("p/t"), 0u);
    CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
  }
}

CAF_TEST(no change strands a backlog unless it discards it) {
  backlog_fixture f;
  proto::DefinitionCommand x;
  *x.add_put_triggers() = backlog_fixture::trigger("p/t", "other");
  CAF_CHECK(f.why_refused(x).starts_with(
    "the new 'on' of the trigger 'p/t' would drop 1 event from its backlog"));
  x.mutable_put_triggers(0)->mutable_schedule()->add_on("e");
  CAF_CHECK_EQUAL(f.why_refused(x), "");
  x.Clear();
  x.add_remove_triggers("p/t");
  CAF_CHECK(f.why_refused(x).starts_with("removing the trigger 'p/t'"));
  CAF_MESSAGE("a flow of the same name can take the trigger's place");
  x.add_put()->set_name("p/t");
  x.mutable_put(0)->mutable_trigger()->add_on("e");
  CAF_CHECK_EQUAL(f.why_refused(x), "");
  f.commit(x);
  x.clear_remove_triggers();
  x.mutable_put(0)->clear_trigger();
  CAF_CHECK(f.why_refused(x).starts_with("removing the trigger 'p/t'"));
  x.add_discard("p/t");
  CAF_CHECK_EQUAL(f.why_refused(x), "");
}

CAF_TEST(a change is refused if one of its events has overtaken it) {
  backlog_fixture f;
  proto::Command command;
  auto& x = *command.mutable_definition();
  x.add_pause("p/t");
  auto handover
    = f.cluster.read([&](auto& view) { return event_handover{view, x}; });
  handover.guard(x, f.leader.events().handled());
  f.emit("other");
  CAF_CHECK(!f.cluster.run(command).definition().has_error());
  f.emit("e");
  CAF_CHECK(f.cluster.run(command).definition().has_error());
}

CAF_TEST(a trigger waits for its time zone and names it) {
  backlog_fixture f;
  auto x = backlog_fixture::trigger("p/z", "z");
  x.mutable_schedule()->add_cron("CRON_TZ=Mars/Olympus 0 0 1 1 *");
  f.define(x);
  auto defined = f.now;
  f.emit("z");
  f.pass(100);
  f.work();
  CAF_CHECK(f.warning("p/z").starts_with(
    "waits: the time zone 'Mars/Olympus' is missing on node a"));
  CAF_CHECK_EQUAL(f.cluster.read(get_handled), defined * 1'000);
  CAF_CHECK(f.started.empty());
  f.define(backlog_fixture::trigger("p/z", "z"));
  f.work();
  CAF_CHECK_EQUAL(f.started.size(), 1u);
}

CAF_TEST(the next leader knows a failure until a user changes the trigger) {
  backlog_fixture f;
  f.answer = [](auto&) { return ec::invalid_argument; };
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
  f.new_leader();
  f.work();
  CAF_CHECK_EQUAL(f.warning(), "cannot start: no");
  f.define(backlog_fixture::trigger("p/t", "e"));
  f.work();
  CAF_CHECK_EQUAL(f.warning(), "");
  CAF_CHECK_EQUAL(f.given_up("p/t").size(), 1u);
}

CAF_TEST(a restore does not start what was given up) {
  backlog_fixture f;
  f.answer = [](auto&) { return ec::invalid_argument; };
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
  f.answer = [](auto&) { return ec{}; };
  f.restore();
  CAF_CHECK_EQUAL(f.starts_once_worker_is_up(), 0u);
}

namespace {

/// Checks that an every-node trigger passes its backlog of events to a worker.
void check_relay(bool needs_all) {
  auto x = backlog_fixture::trigger("p/t", "e", needs_all);
  x.mutable_schedule()->set_where("every-node");
  trigger_fixture f;
  f.define(x);
  f.set_worker(false);
  std::set<std::string> keys;
  for (auto i = 0; i < 3; ++i)
    keys.insert(event_key("p/t", f.now, std::to_string(f.emit("e"))));
  f.work();
  f.pass(600);
  f.restore();
  f.set_worker(true);
  auto seen = f.emit("other");
  for (auto i = 0; i < 5; ++i)
    f.work();
  CAF_CHECK(f.started.empty() && f.backlog("p/t") == 0);
  proto::FollowReply relayed;
  for (auto& event :
       f.cluster.read([&](auto& view) { return get_events(view, seen, 10); }))
    *relayed.add_events() = event;
  trigger_fixture node;
  node.pass(f.now - node.now);
  node.define(x);
  node.leader.stand_at({"w", {}, {}, {{"w", {}, true}}});
  node.commit(node.cluster.read(
    [&](auto& view) { return mirror_command(view, relayed); }));
  node.work();
  CAF_CHECK_EQUAL(node.started, keys);
}

} // namespace

CAF_TEST(a node that lost its data gets the events that waited) {
  check_relay(true);
}

CAF_TEST(events wait while all nodes of a trigger are away) {
  check_relay(false);
}

CAF_TEST(an end counts even if later claims have pushed out its row) {
  auto x = backlog_fixture::trigger("p/t", "e");
  x.mutable_schedule()->set_where("resource:db");
  trigger_fixture f;
  f.define(x);
  proto::DefinitionCommand reports;
  for (size_t i = 0; i < 2 * max_firings; ++i) {
    f.pass(1);
    *reports.add_put_firings() = to_firing(
      {"p/t", {}, event_key("p/t", f.now, "1"), f.now}, "w", proto::LEASED);
  }
  auto first = reports.put_firings(0);
  first.set_state(proto::SUCCEEDED);
  *reports.add_put_firings() = first;
  f.commit(reports);
  auto end = f.cluster.read([&](auto& view) { return find_end(view, first); });
  CAF_CHECK(end && end->state() == proto::SUCCEEDED);
}

CAF_TEST(events wait for a service unless a node has dealt with them) {
  auto x = backlog_fixture::trigger("p/t", "e");
  x.mutable_schedule()->set_where("resource:db");
  trigger_fixture f;
  f.define(x);
  proto::DefinitionCommand claims;
  for (size_t i = 0; i < max_firings + 20; ++i) {
    f.pass(1);
    auto key = event_key("p/t", f.now, std::to_string(f.emit("e")));
    *claims.add_put_firings()
      = to_firing({"p/t", {}, key, f.now}, "w", proto::LEASED);
  }
  f.commit(claims);
  f.emit("e");
  f.work();
  CAF_CHECK_EQUAL(f.backlog("p/t"), 1u);
  auto message = f.leader.troubles().describe("p/t", f.now);
  CAF_CHECK_EQUAL(message, "waits: its service db is not ready on any node");
}
