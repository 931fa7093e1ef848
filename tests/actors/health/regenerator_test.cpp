// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/regenerator.hpp"

#include "actors/replies.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "tests/actors/later_answer.hpp"
#include "tests/storage/machine.hpp"

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/test/dsl.hpp>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t instances = 3;

/// Stands in for the log. It runs all commands, except for selected begins.
struct fake_log {
  machine m;
  /// Number of begins so far.
  int begins = 0;
  /// Number of the begin that fails, counted from 1; 0: none.
  int fails = 0;
  /// Number of the begin that is never answered, counted in the same way.
  int is_silent = 0;
};

proposer_actor::behavior_type play_log(proposer_actor::pointer self,
                                       fake_log* x) {
  return {
    [=](const proto::Command& command) -> caf::result<proto::Outcome> {
      auto n = command.regeneration().has_begun() ? ++x->begins : -1;
      if (n == x->is_silent)
        return self->make_response_promise<proto::Outcome>();
      if (n != x->fails)
        return x->m.run(command);
      proto::Outcome out;
      set_error(*out.mutable_error(), {ec::storage_failure, "no space left"});
      return out;
    },
  };
}

struct fixture : test_coordinator_fixture<> {
  fixture() {
    log.m.now_ms = wall_clock_ms();
    proto::Command entered;
    entered.mutable_node()->set_node("n1");
    entered.mutable_node()->set_incarnation(1);
    entered.mutable_node()->set_registered("");
    log.m.run(entered);
    place_service();
    proposer = sys.spawn(play_log, &log);
    regenerator_options options;
    options.by_itself = false;
    std::shared_ptr<const tables> store{&log.m.store(), [](auto*) {}};
    aut = sys.spawn(regenerator, options, store, proposer);
    consume_messages();
  }

  ~fixture() override {
    end(aut);
    end(proposer);
    consume_messages();
  }

  template <class Handle>
  void end(Handle& x) {
    if (x)
      self->send_exit(x, caf::exit_reason::user_shutdown);
    x = nullptr;
  }

  /// Places the service web with all its instances on n1.
  void place_service() {
    proto::Command made;
    made.mutable_shard()->add_founders(1);
    log.m.run(made);
    proto::Command applied;
    applied.mutable_service()->set_name("web");
    auto& spec = *applied.mutable_service()->mutable_applied();
    spec.set_name("web");
    spec.set_form(proto::PROCESS_SERVICE);
    spec.set_instances(instances);
    spec.add_command("/bin/web");
    auto row = log.m.run(applied).service().row();
    proto::Command placed;
    placed.mutable_service()->set_name("web");
    placed.mutable_service()->set_based_on(row.changed());
    for (uint32_t i = 0; i < instances; ++i) {
      auto& place = *placed.mutable_service()->mutable_placed()->add_places();
      place.set_instance(i);
      place.set_node("n1");
      place.set_incarnation(1);
    }
    log.m.run(placed);
  }

  later_reply ask(const std::string& target) {
    proto::Request x;
    x.mutable_regenerate()->set_target(target);
    auto result = ask_for_later(sys, aut, x);
    consume_messages();
    return result;
  }

  void pass(std::chrono::milliseconds time) {
    for (; time.count() > 0; time -= 100ms) {
      sched.advance_time(100ms);
      consume_messages();
    }
  }

  static bool refused(const later_reply& x, ec code) {
    return x->size() == 1
           && x->front().error().code() == static_cast<uint32_t>(code);
  }

  fake_log log;
  proposer_actor proposer;
  regenerator_impl aut;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(regenerator_tests, fixture)

CAF_TEST(all instances of a service begin) {
  auto x = ask("web");
  pass(1s);
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  CAF_CHECK_EQUAL(x->front().regenerate().begun_size(), 3);
  CAF_CHECK_EQUAL(x->front().regenerate().not_begun_size(), 0);
}

CAF_TEST(one that is under way already is named and the others begin) {
  CAF_CHECK_EQUAL(ask("web/1")->size(), 1u);
  auto x = ask("web");
  pass(3s);
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  auto& said = x->front().regenerate();
  CAF_CHECK_EQUAL(said.begun_size(), 2);
  CAF_REQUIRE_EQUAL(said.not_begun_size(), 1);
  CAF_CHECK_EQUAL(said.not_begun(0).target().instance(), 1u);
  CAF_CHECK(said.not_begun(0).settled());
}

CAF_TEST(what was not tried after a failure is named) {
  log.fails = 2;
  auto x = ask("web");
  pass(3s);
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  auto& said = x->front().regenerate();
  CAF_CHECK_EQUAL(said.begun_size(), 1);
  CAF_REQUIRE_EQUAL(said.not_begun_size(), 2);
  CAF_CHECK_EQUAL(said.not_begun(0).why(), "no space left");
  for (auto& other : said.not_begun()) {
    CAF_CHECK(!other.settled());
    CAF_CHECK(!other.why().empty());
  }
  CAF_CHECK_EQUAL(said.not_begun(1).target().instance(), 2u);
}

CAF_TEST(where nothing begins the answer is the reason) {
  log.fails = 1;
  CAF_CHECK(refused(ask("web"), ec::storage_failure));
}

CAF_TEST(who asked of a leader that goes learns whether to ask again) {
  log.is_silent = 1;
  auto first = ask("web/0");
  auto second = ask("web/1");
  CAF_CHECK(first->empty());
  end(aut);
  consume_messages();
  // It may still begin.
  CAF_CHECK(refused(first, ec::deadline_exceeded));
  CAF_CHECK(refused(second, ec::not_leader));
}

CAF_TEST(a node that is cut back hears what becomes of its services) {
  auto x = ask("n1");
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  CAF_REQUIRE_EQUAL(x->front().regenerate().begun_size(), 1);
  auto say = [&](uint64_t number) {
    proto::Request vitals;
    vitals.mutable_vitals()->set_node("n1");
    vitals.mutable_vitals()->set_incarnation(1);
    vitals.mutable_vitals()->set_regeneration(number);
    auto result = ask_for_later(sys, aut, vitals);
    consume_messages();
    CAF_REQUIRE_EQUAL(result->size(), 1u);
    return result->front().vitals().services();
  };
  // There is no other node.
  CAF_CHECK_EQUAL(say(x->front().regenerate().begun(0).number()),
                  proto::VitalsReply::STOP);
  CAF_CHECK_EQUAL(say(0), proto::VitalsReply::NONE);
}

CAF_TEST(what began before the leader went is said) {
  log.is_silent = 2;
  auto x = ask("web");
  pass(1s);
  CAF_CHECK(x->empty());
  end(aut);
  consume_messages();
  CAF_REQUIRE_EQUAL(x->size(), 1u);
  CAF_CHECK_EQUAL(x->front().regenerate().begun_size(), 1);
  CAF_CHECK_EQUAL(x->front().regenerate().not_begun_size(), 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
