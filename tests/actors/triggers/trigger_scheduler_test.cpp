// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/triggers/trigger_scheduler.hpp"

#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/test/dsl.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

constexpr int64_t begin_ms = 1'700'000'000'000;

/// Specs that the shards accepted, and the error with which they refuse.
struct fake_front {
  std::vector<proto::TaskSpec> specs;
  ec refuses{};

  size_t count_of(const std::string& trigger) const {
    return static_cast<size_t>(
      std::count_if(specs.begin(), specs.end(),
                    [&](auto& x) { return x.flow().trigger() == trigger; }));
  }
};

api_actor::behavior_type play_front(api_actor::pointer, fake_front* x) {
  return {
    [=](const proto::Request& request) {
      proto::Reply reply;
      CAF_CHECK(request.submit().specs_size() <= 2);
      for (auto& bytes : request.submit().specs()) {
        auto& item = *reply.mutable_submit()->add_items();
        if (x->refuses != ec{}) {
          set_error(*item.mutable_error(), {x->refuses, "no"});
          continue;
        }
        x->specs.emplace_back();
        demand(x->specs.back().ParseFromString(bytes), "a spec can be read");
        item.set_id("1.1." + std::to_string(x->specs.size()));
      }
      if (request.has_list())
        reply.mutable_list();
      return reply;
    },
  };
}

state_replicator_actor::behavior_type play_log(state_replicator_actor::pointer,
                                               machine* m) {
  return state_replicator_actor::behavior_type{
    [](const proto::PeerMessage&) {},
    [](peer_link_state&) {},
    [](lead_listener&) {},
    [](run_listener&) {},
    [](cluster_facts&) {},
    [](atom::transfer, uint64_t) {},
    [=](const proto::Command& x) { return m->run(x); },
    [](atom::barrier) { return proto::Outcome{}; },
    [](const proto::Request&) { return proto::Reply{}; },
  };
}

struct fixture : test_coordinator_fixture<> {
  fixture() {
    log.now_ms = begin_ms;
    front = sys.spawn(play_front, &shards);
    replicator = sys.spawn(play_log, &log);
    trigger_scheduler_options options;
    options.batch = {2};
    options.max_backlog = 3;
    options.clock = [this] { return log.now_ms; };
    std::shared_ptr<const tables> store{&log.store(), [](auto*) {}};
    aut = sys.spawn(trigger_scheduler, options, store, replicator, front);
    consume_messages();
  }

  ~fixture() override {
    for (auto& x :
         {caf::actor_cast<caf::actor>(aut), caf::actor_cast<caf::actor>(front),
          caf::actor_cast<caf::actor>(replicator)})
      anon_send_exit(x, caf::exit_reason::user_shutdown);
    consume_messages();
  }

  /// Defines a trigger that is due every *seconds* seconds.
  void define(const std::string& trigger, int64_t seconds,
              const std::string& event = "", const std::string& where = "") {
    proto::Request request;
    auto& x
      = *request.mutable_change_flows()->mutable_change()->add_put_triggers();
    x.set_name(trigger);
    x.mutable_task()->set_kind("noop");
    x.mutable_schedule()->mutable_every()->set_seconds(seconds);
    x.mutable_schedule()->set_where(where);
    if (!event.empty())
      x.mutable_schedule()->add_on(event);
    auto said = ask(request);
    demand(!said.has_error(), said.error().message());
  }

  proto::Reply ask(const proto::Request& x) {
    proto::Reply out;
    auto asked = self->request(aut, caf::infinite, x);
    consume_messages();
    asked.receive([&](proto::Reply& reply) { out = std::move(reply); },
                  [&](const caf::error& why) {
                    throw std::runtime_error(sys.render(why));
                  });
    return out;
  }

  /// Returns what `coppice status` says about triggers.
  std::string concerns() {
    proto::Request request;
    request.mutable_triggers()->set_limit(1);
    auto said = ask(request);
    std::string out;
    for (auto& x : said.triggers().concerns())
      out += x.text();
    return out;
  }

  proto::FiringsReply history_of(const std::string& trigger) {
    proto::Request request;
    request.mutable_firings()->set_name(trigger);
    return ask(request).firings();
  }

  /// Lets time pass, second by second.
  void pass(int seconds) {
    for (auto i = 0; i < seconds; ++i) {
      log.now_ms += 1'000;
      advance_time(1s);
      consume_messages();
    }
  }

  machine log;

  fake_front shards;

  api_actor front;

  state_replicator_actor replicator;

  trigger_scheduler_impl aut;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(trigger_scheduler_tests, fixture)

CAF_TEST(what is due starts once although a shard refused it at first) {
  define("ops/t", 10);
  pass(9);
  CAF_CHECK_EQUAL(shards.specs.size(), 0u);
  shards.refuses = ec::not_leader;
  pass(3);
  CAF_CHECK_EQUAL(shards.specs.size(), 0u);
  shards.refuses = ec{};
  pass(5);
  CAF_REQUIRE_EQUAL(shards.specs.size(), 1u);
  auto& spec = shards.specs.front();
  CAF_CHECK_EQUAL(spec.idempotency_key(), "@ops/t/2023-11-14T22:13:30");
  CAF_CHECK_EQUAL(spec.flow().scheduled().seconds(), begin_ms / 1'000 + 10);
  auto handled = log.read([](const table_view& x) { return get_handled(x); });
  CAF_CHECK(handled >= begin_ms + 10'000 && handled < begin_ms + 20'000);
}

CAF_TEST(a trigger that cannot start says so and does not stop others) {
  define("ops/bad", 10);
  pass(9);
  shards.refuses = ec::invalid_argument;
  pass(15);
  CAF_CHECK_EQUAL(concerns(), "trigger ops/bad cannot start: no");
  auto history = history_of("ops/bad");
  CAF_REQUIRE_EQUAL(history.firings_size(), 2);
  CAF_CHECK_EQUAL(history.firings(0).state(), proto::FAILED);
  CAF_CHECK_EQUAL(history.firings(0).note(), "no");
  CAF_MESSAGE("it says so once");
  shards.refuses = ec{};
  define("ops/good", 20);
  pass(10);
  CAF_CHECK_EQUAL(shards.specs.size(), 1u);
  pass(10);
  CAF_CHECK_EQUAL(shards.specs.size(), 3u);
  auto events
    = log.read([](const table_view& view) { return get_events(view, 0, 10); });
  CAF_REQUIRE_EQUAL(events.size(), 1u);
  CAF_CHECK(events.front().text().starts_with("trigger ops/bad cannot start"));
}

CAF_TEST(people see pause and fire triggers) {
  define("ops/t", 10);
  proto::Request list;
  list.mutable_triggers();
  auto known = ask(list).triggers();
  CAF_REQUIRE_EQUAL(known.triggers_size(), 1);
  CAF_CHECK_EQUAL(known.triggers(0).next_ms(), begin_ms + 10'000);
  proto::Request pause;
  pause.mutable_change_flows()->mutable_change()->add_pause("ops/t");
  CAF_CHECK(!ask(pause).has_error());
  pass(12);
  CAF_CHECK_EQUAL(shards.specs.size(), 0u);
  known = ask(list).triggers();
  CAF_CHECK_EQUAL(known.triggers(0).next_ms(), 0);
  proto::Request fire;
  fire.mutable_fire()->set_name("ops/t");
  fire.mutable_fire()->set_idempotency_key("k");
  auto said = ask(fire);
  CAF_CHECK_EQUAL(said.submit().items(0).id(), "1.1.1");
  CAF_CHECK_EQUAL(shards.specs.front().idempotency_key(), "@ops/t/~k");
  fire.mutable_fire()->set_name("ops/u");
  said = ask(fire);
  CAF_CHECK_EQUAL(said.error().message(),
                  "there is no trigger 'ops/u'; did you mean 'ops/t'?");
  proto::Request resume;
  resume.mutable_change_flows()->mutable_change()->add_resume("ops/t");
  CAF_CHECK(!ask(resume).has_error());
  pass(10);
  CAF_CHECK_EQUAL(shards.specs.size(), 2u);
}

CAF_TEST(an event that is sent twice starts its trigger once) {
  define("ops/t", 1'000, "paid");
  proto::Request emit;
  emit.mutable_emit()->set_name("paid");
  emit.mutable_emit()->set_data("{\"order\": 17}");
  emit.mutable_emit()->set_idempotency_key("k");
  auto first = ask(emit).emit().number();
  CAF_CHECK(first > 0);
  CAF_CHECK_EQUAL(ask(emit).emit().number(), first);
  pass(2);
  CAF_REQUIRE_EQUAL(shards.specs.size(), 1u);
  CAF_CHECK_EQUAL(shards.specs.front().flow().event(), "{\"order\": 17}");
  emit.mutable_emit()->set_name("node-down");
  CAF_CHECK(ask(emit).has_error());
}

CAF_TEST(the end of a run starts what waits for it) {
  define("ops/first", 1'000);
  define("ops/second", 1'000, "ended:ops/first");
  proto::Request request;
  auto& end = *request.mutable_ended()->add_runs();
  end.set_id("1.1.7");
  end.set_round(1);
  end.set_flow("ops/first");
  end.set_trigger("ops/first");
  end.set_state(proto::SUCCEEDED);
  for (auto i = 0; i < 2; ++i)
    CAF_CHECK(ask(request).has_ended());
  end.set_flow("ops/other");
  end.set_trigger("");
  CAF_CHECK(ask(request).has_ended());
  pass(2);
  CAF_REQUIRE_EQUAL(shards.specs.size(), 1u);
  CAF_CHECK_EQUAL(shards.specs.front().flow().trigger(), "ops/second");
}

CAF_TEST(nodes are told of definitions and report what became of them) {
  define("ops/each", 10, "", "every-node");
  define("ops/after", 1'000, "ended:ops/each");
  pass(15);
  CAF_CHECK_EQUAL(shards.specs.size(), 0u);
  proto::Request request;
  auto& what = *request.mutable_follow();
  what.set_node("w");
  auto news = ask(request).follow();
  CAF_CHECK_EQUAL(news.definitions_size(), 2);
  CAF_MESSAGE("it waits as long as nothing is new");
  what.set_known(news.version());
  what.set_seen_event(news.last_event());
  what.set_wait_ms(5'000);
  auto waiting = self->request(aut, caf::infinite, request);
  consume_messages();
  define("ops/new", 10);
  proto::Reply changed;
  waiting.receive([&](proto::Reply& x) { changed = std::move(x); },
                  [](const caf::error&) { CAF_FAIL("no answer"); });
  CAF_CHECK_EQUAL(changed.follow().definitions_size(), 1);
  CAF_MESSAGE("its report ends the trigger, once");
  request.mutable_follow()->Clear();
  auto& firing = *request.mutable_follow()->add_firings();
  firing.set_trigger("ops/each");
  firing.set_node("w");
  firing.set_key("@ops/each/2023-11-14T22:13:30");
  firing.set_due_ms(begin_ms + 10'000);
  firing.set_state(proto::SUCCEEDED);
  for (auto i = 0; i < 2; ++i)
    CAF_CHECK_EQUAL(ask(request).follow().reported_size(), 1);
  pass(2);
  CAF_CHECK_EQUAL(shards.count_of("ops/after"), 1u);
  proto::Request history;
  history.mutable_firings()->set_name("ops/each");
  auto said = ask(history).firings();
  CAF_REQUIRE_EQUAL(said.firings_size(), 1);
  CAF_CHECK_EQUAL(said.firings(0).nodes(0).node(), "w");
}

CAF_TEST(a full backlog refuses only new events of its own trigger) {
  define("ops/t", 1'000, "paid");
  shards.refuses = ec::storage_failure;
  auto is_taken = [&](const char* event, const char* key) {
    proto::Request request;
    request.mutable_emit()->set_name(event);
    request.mutable_emit()->set_idempotency_key(key);
    auto said = ask(request);
    pass(1);
    return !said.has_error();
  };
  for (auto* key : {"1", "2", "3", "1"})
    CAF_CHECK(is_taken("paid", key));
  CAF_CHECK(!is_taken("paid", "4"));
  CAF_CHECK(is_taken("other", "4"));
  CAF_CHECK_EQUAL(concerns(), "trigger ops/t waits: no");
  CAF_CHECK_EQUAL(history_of("ops/t").firings_size(), 3);
  shards.refuses = ec{};
  pass(2);
  CAF_CHECK_EQUAL(shards.specs.size(), 3u);
  CAF_CHECK_EQUAL(concerns(), "");
}

CAF_TEST(each event starts one run while its trigger is changed) {
  auto trigger_named = [](int number) {
    proto::Trigger x;
    x.set_name("ops/t" + std::to_string(number));
    x.mutable_task()->set_kind("noop");
    x.mutable_schedule()->add_on("paid");
    return x;
  };
  auto current = 0;
  define("ops/t0", 1'000'000, "paid");
  std::map<std::string, int> starts;
  for (auto seed : slow_seeds(40)) {
    std::mt19937 random{seed};
    auto emit = [&] {
      proto::Request x;
      x.mutable_emit()->set_name("paid");
      x.mutable_emit()->set_data("{\"n\":" + std::to_string(starts.size())
                                 + "}");
      starts[x.emit().data()] = 0;
      caf::anon_send(aut, x);
      for (auto n = random() % 8; n > 0; --n)
        consume_message();
    };
    auto change = [&](const proto::DefinitionCommand& x) {
      proto::Request request;
      *request.mutable_change_flows()->mutable_change() = x;
      emit();
      caf::anon_send(aut, request);
      emit();
    };
    proto::DefinitionCommand x;
    auto trigger = trigger_named(current);
    if (auto what = random() % 3; what == 0) {
      x.add_remove_triggers(trigger.name());
      trigger = trigger_named(++current);
    } else if (what == 1) {
      x.add_pause(trigger.name());
      proto::Request pause;
      *pause.mutable_change_flows()->mutable_change() = std::exchange(x, {});
      emit();
      caf::anon_send(aut, pause);
      x.add_resume(trigger.name());
    }
    trigger.mutable_schedule()->add_on("e" + std::to_string(starts.size()));
    *x.add_put_triggers() = trigger;
    change(x);
    pass(1);
    proto::Request list;
    list.mutable_triggers();
    auto known = ask(list).triggers();
    CAF_REQUIRE_EQUAL(known.triggers_size(), 1);
    CAF_REQUIRE_EQUAL(known.triggers(0).definition().trigger().name(),
                      trigger.name());
  }
  for (auto& spec : shards.specs)
    ++starts[spec.flow().event()];
  CAF_CHECK(std::ranges::all_of(starts, [](auto& x) { return x.second == 1; }));
}

CAF_TEST(the full backlog of a paused trigger refuses the sender) {
  define("ops/t", 1'000, "paid");
  proto::Request request;
  auto& change = *request.mutable_change_flows()->mutable_change();
  change.add_pause("ops/t");
  ask(request);
  proto::Request emit;
  emit.mutable_emit()->set_name("paid");
  for (auto i = 0; i < 4; ++i)
    CAF_CHECK_EQUAL(ask(emit).has_error(), i == 3);
  CAF_CHECK_EQUAL(concerns(),
                  "trigger ops/t is paused, with 3 events in its backlog");
  CAF_CHECK_EQUAL(history_of("ops/t").firings_size(), 3);
  change.Clear();
  change.add_remove_triggers("ops/t");
  CAF_CHECK(ask(request).has_error());
  change.add_discard("ops/t");
  auto discarded = ask(request).change_flows().discarded();
  CAF_CHECK_EQUAL(discarded, 3u);
  CAF_CHECK(shards.specs.empty());
}

CAF_TEST(a change waits a while for nodes to receive earlier events) {
  define("ops/each", 1'000, "paid", "every-node");
  proto::Request emit;
  emit.mutable_emit()->set_name("paid");
  proto::Request follow;
  follow.mutable_follow()->set_node("w");
  auto is_paused = [this] {
    return log.read(
      [](auto& x) { return get_trigger(x, "ops/each")->paused(); });
  };
  auto set_paused = [&](bool pauses) {
    proto::Request x;
    auto& change = *x.mutable_change_flows()->mutable_change();
    *(pauses ? change.add_pause() : change.add_resume()) = "ops/each";
    caf::anon_send(aut, x);
    consume_messages();
  };
  auto report = [&](uint64_t seen) {
    follow.mutable_follow()->set_seen_event(seen);
    ask(follow);
  };
  report(ask(emit).emit().number());
  auto last = ask(emit).emit().number();
  set_paused(true);
  CAF_CHECK(!is_paused());
  report(last);
  CAF_CHECK(is_paused());
  set_paused(false);
  CAF_MESSAGE("but not for a node that is silent");
  ask(emit);
  set_paused(true);
  CAF_CHECK(!is_paused());
  pass(6);
  CAF_CHECK(is_paused());
}

CAF_TEST(a wait on a node is a concern while the node repeats it) {
  proto::Request request;
  request.mutable_follow()->set_node("w");
  for (auto* trigger : {"ops/a", "ops/b"}) {
    auto& x = *request.mutable_follow()->add_waits();
    x.set_trigger(trigger);
    x.set_why("no zone");
  }
  CAF_CHECK(ask(request).has_follow());
  CAF_CHECK_EQUAL(concerns(), "trigger ops/a (and 1 more) waits: no zone");
  pass(5);
  CAF_CHECK_EQUAL(concerns(), "");
}

CAF_TEST(the end of a run fits into an event whatever its error says) {
  define("ops/first", 1'000);
  define("ops/second", 1'000, "ended:ops/first");
  proto::Request request;
  auto& end = *request.mutable_ended()->add_runs();
  end.set_flow("ops/first");
  end.set_state(proto::FAILED);
  end.mutable_error()->set_message(std::string(4'096, '\x01'));
  CAF_CHECK(ask(request).has_ended());
  pass(1);
  CAF_CHECK_EQUAL(shards.count_of("ops/second"), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()
