// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_steps.hpp"

#include <caf/test/unit_test.hpp>

#include <optional>
#include <string>

using namespace coppice;

namespace {

constexpr int64_t began = 1'000'000;

struct fixture {
  fixture() {
    row.set_number(5);
    row.set_node("n1");
    row.set_incarnation(3);
    row.set_drain_deadline_ms(began + 60'000);
    enter(proto::QUIESCE);
    node.start = {"n1", 3};
    facts.node = &node;
  }

  void enter(proto::RegenerationPhase phase) {
    row.set_phase(phase);
  }

  /// Makes the node report that it has done its part of a phase.
  void say(proto::RegenerationPhase done, uint64_t incarnation = 3) {
    said.set_node("n1");
    said.set_incarnation(incarnation);
    said.set_regeneration(5);
    said.set_done(done);
    facts.said = &said;
  }

  /// Returns the next step at the time *after* into the phase.
  std::optional<proto::RegenerationStep> look(std::chrono::milliseconds after
                                              = {}) const {
    auto x = facts;
    x.time.in_phase = after;
    return next_step(row, x, limits, began + after.count());
  }

  /// Returns the next phase; NO_PHASE if there is no step.
  proto::RegenerationPhase next(std::chrono::milliseconds after = {}) const {
    auto x = look(after);
    return x ? x->to() : proto::NO_PHASE;
  }

  proto::RegenerationEnd end(std::chrono::milliseconds after = {}) const {
    auto x = look(after);
    return x ? x->outcome() : proto::UNDER_WAY;
  }

  void grow_again(uint64_t incarnation = 4) {
    node.start.incarnation = incarnation;
    node.state = node_state::healthy;
  }

  void place(uint64_t epoch, proto::ServiceStatus status) {
    where.set_node("n1");
    where.set_epoch(epoch);
    where.set_status(status);
    facts.place = &where;
  }

  /// Makes the node report this memory of web/0, whose limit is 100.
  proto::Vital& measure(uint64_t epoch, double initial, double value) {
    row.set_service("web");
    row.set_epoch(7);
    said.clear_instances();
    facts.said = &said;
    auto& x = *said.add_instances();
    x.set_service("web");
    x.set_epoch(epoch);
    auto& y = *x.add_vitals();
    y.set_name("memory");
    y.set_limit(100);
    y.set_initial(initial);
    y.set_value(value);
    y.set_worn(value >= 100);
    return y;
  }

  proto::RegenerationRow row;
  node_entry node;
  proto::VitalsRequest said;
  proto::ServicePlace where;
  regeneration_facts facts;
  regeneration_limits limits;
};

proto::Vital vital(const std::string& name, double value) {
  proto::Vital x;
  x.set_name(name);
  x.set_value(value);
  return x;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(regeneration_steps_tests, fixture)

CAF_TEST(each phase ends when the node has done its part) {
  for (auto phase : {proto::QUIESCE, proto::DRAIN, proto::CAPTURE}) {
    row.set_phase(phase);
    CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
    say(static_cast<proto::RegenerationPhase>(phase - 1));
    CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
    say(phase);
    CAF_CHECK_EQUAL(next(), static_cast<int>(phase) + 1);
  }
}

CAF_TEST(what another start or another regeneration said does not count) {
  say(proto::QUIESCE, 2);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  say(proto::QUIESCE);
  said.set_regeneration(4);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
}

CAF_TEST(a node that does not answer goes on as it was) {
  CAF_CHECK_EQUAL(end(limits.quiesce - std::chrono::milliseconds{1}),
                  proto::UNDER_WAY);
  CAF_CHECK_EQUAL(end(limits.quiesce), proto::ROLLED_BACK);
}

CAF_TEST(a node that cannot hand over its leads says so) {
  say(proto::NO_PHASE);
  said.set_waits_for("another manager to lead 2 groups");
  auto x = look(limits.quiesce);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->outcome(), proto::ROLLED_BACK);
  CAF_CHECK(x->why().find("waiting for another manager") != std::string::npos);
  // An earlier report does not count as an answer.
  said.set_regeneration(0);
  x = look(limits.quiesce);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->why(), "the node did not answer");
}

CAF_TEST(tasks that neither move nor stop do not hold it up for ever) {
  enter(proto::DRAIN);
  say(proto::QUIESCE);
  said.set_waits_for("tasks in 2 slots");
  CAF_CHECK_EQUAL(next(std::chrono::seconds{60}), proto::NO_PHASE);
  auto x = look(std::chrono::seconds{60} + limits.drain_grace);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->to(), proto::CAPTURE);
  CAF_CHECK(x->why().find("tasks in 2 slots") != std::string::npos);
}

CAF_TEST(services move first and those that cannot are captured) {
  enter(proto::DRAIN);
  say(proto::DRAIN);
  facts.services_here = 1;
  facts.others_serve = true;
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  CAF_CHECK_EQUAL(next(limits.move), proto::CAPTURE);
  facts.others_serve = false;
  CAF_CHECK_EQUAL(next(), proto::CAPTURE);
  enter(proto::CAPTURE);
  say(proto::CAPTURE);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  CAF_CHECK_EQUAL(end(limits.capture), proto::ROLLED_BACK);
  facts.services_here = 0;
  CAF_CHECK_EQUAL(next(), proto::RESTART);
}

CAF_TEST(it is known which services stop with their node) {
  auto becomes = [this](std::chrono::milliseconds after = {}) {
    facts.time.in_phase = after;
    return services_before_restart(row, facts, limits);
  };
  enter(proto::DRAIN);
  CAF_CHECK_EQUAL(becomes(), proto::VitalsReply::NONE);
  facts.services_here = 2;
  facts.others_serve = true;
  CAF_CHECK_EQUAL(becomes(), proto::VitalsReply::MOVE);
  CAF_CHECK_EQUAL(becomes(limits.move), proto::VitalsReply::STOP);
  facts.others_serve = false;
  CAF_CHECK_EQUAL(becomes(), proto::VitalsReply::STOP);
  facts.others_serve = true;
  enter(proto::CAPTURE);
  CAF_CHECK_EQUAL(becomes(), proto::VitalsReply::STOP);
  enter(proto::RESTORE);
  CAF_CHECK_EQUAL(becomes(), proto::VitalsReply::NONE);
}

CAF_TEST(a node that has become needed for a quorum goes on as it was) {
  facts.quorum_without_it = false;
  say(proto::QUIESCE);
  CAF_CHECK_EQUAL(next(), proto::DRAIN);
  for (auto phase : {proto::DRAIN, proto::CAPTURE}) {
    enter(phase);
    CAF_CHECK_EQUAL(end(), proto::UNDER_WAY);
    say(phase);
    CAF_CHECK_EQUAL(next(), phase);
    CAF_CHECK_EQUAL(end(), proto::ROLLED_BACK);
  }
  // Nor does it go on when the time to drain has ended.
  row.set_phase(proto::DRAIN);
  say(proto::QUIESCE);
  CAF_CHECK_EQUAL(end(std::chrono::seconds{60} + limits.drain_grace),
                  proto::ROLLED_BACK);
}

CAF_TEST(a crash before its time is as good as the restart) {
  for (auto phase : {proto::QUIESCE, proto::DRAIN, proto::CAPTURE}) {
    row.set_phase(phase);
    grow_again();
    auto x = look();
    CAF_REQUIRE(x);
    CAF_CHECK_EQUAL(x->to(), proto::RESTORE);
    CAF_CHECK_EQUAL(x->successor(), 4u);
    CAF_CHECK(!x->why().empty());
  }
}

CAF_TEST(the next start ends the restart) {
  enter(proto::RESTART);
  node.state = node_state::left;
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  CAF_CHECK_EQUAL(end(limits.restart), proto::LOST);
  node.state = node_state::healthy;
  CAF_CHECK_EQUAL(end(limits.restart), proto::ROLLED_BACK);
  grow_again();
  CAF_CHECK_EQUAL(next(), proto::RESTORE);
}

CAF_TEST(it is restored when its services are ready or time is up) {
  enter(proto::RESTORE);
  grow_again();
  say(proto::RESTORE, 4);
  facts.services_begin = true;
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  CAF_CHECK_EQUAL(next(limits.restore), proto::VERIFY);
  facts.services_begin = false;
  CAF_CHECK_EQUAL(next(), proto::VERIFY);
}

CAF_TEST(it is let in when what was worn is young again) {
  enter(proto::VERIFY);
  grow_again();
  *row.add_evidence() = vital("memory", 1'000);
  CAF_CHECK_EQUAL(end(), proto::UNDER_WAY);
  say(proto::VERIFY, 4);
  *said.add_vitals() = vital("memory", 400);
  CAF_CHECK_EQUAL(end(), proto::REGENERATED);
  CAF_CHECK_EQUAL(next(), proto::READMIT);
  said.mutable_vitals(0)->set_value(990);
  CAF_CHECK_EQUAL(end(), proto::NOT_CURED);
  facts.said = nullptr;
  CAF_CHECK_EQUAL(end(limits.verify), proto::NOT_CURED);
}

CAF_TEST(what is wrong with the new start is kept) {
  enter(proto::VERIFY);
  grow_again();
  say(proto::VERIFY, 4);
  said.set_waits_for("it is as it was");
  auto to = look();
  CAF_REQUIRE(to);
  CAF_CHECK_EQUAL(to->outcome(), proto::REGENERATED);
  CAF_CHECK_EQUAL(to->why(), "it is as it was");
}

CAF_TEST(what an instance had is not held against its node) {
  enter(proto::VERIFY);
  grow_again();
  *row.add_evidence() = vital("memory of web/0", 100);
  say(proto::VERIFY, 4);
  *said.add_vitals() = vital("memory", 400);
  CAF_CHECK_EQUAL(end(), proto::REGENERATED);
  auto& instance = *said.add_instances();
  instance.set_service("web");
  *instance.add_vitals() = vital("memory", 100);
  CAF_CHECK_EQUAL(end(), proto::NOT_CURED);
}

CAF_TEST(a node that is stopped or forgotten ends it) {
  node.state = node_state::left;
  CAF_CHECK_EQUAL(end(), proto::ROLLED_BACK);
  enter(proto::VERIFY);
  CAF_CHECK_EQUAL(end(), proto::LOST);
  facts.node = nullptr;
  CAF_CHECK_EQUAL(end(), proto::LOST);
}

CAF_TEST(a node that is down is waited for and then lost) {
  node.state = node_state::down;
  say(proto::QUIESCE);
  for (auto phase :
       {proto::QUIESCE, proto::CAPTURE, proto::RESTORE, proto::VERIFY}) {
    enter(phase);
    facts.time.down = limits.restart - std::chrono::milliseconds{1};
    // In a long phase, it may be down for a short time.
    CAF_CHECK_EQUAL(next(std::chrono::hours{1}), proto::NO_PHASE);
    facts.time.down = limits.restart;
    CAF_CHECK_EQUAL(end(), proto::LOST);
  }
}

CAF_TEST(an instance leaves and comes back in a new epoch) {
  row.set_service("web");
  row.set_epoch(7);
  place(7, proto::SERVICE_READY);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  place(7, proto::SERVICE_LEAVING);
  CAF_CHECK_EQUAL(next(), proto::DRAIN);
  enter(proto::DRAIN);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  CAF_CHECK_EQUAL(end(limits.leave), proto::ROLLED_BACK);
  place(7, proto::SERVICE_STOPPED);
  CAF_CHECK_EQUAL(next(), proto::RESTART);
  enter(proto::RESTART);
  place(9, proto::SERVICE_STARTING);
  CAF_CHECK_EQUAL(next(), proto::RESTORE);
  enter(proto::RESTORE);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
  place(9, proto::SERVICE_READY);
  CAF_CHECK_EQUAL(next(), proto::VERIFY);
  enter(proto::VERIFY);
  CAF_CHECK_EQUAL(end(), proto::REGENERATED);
}

CAF_TEST(an instance waits long for its turn) {
  row.set_service("web");
  row.set_epoch(7);
  place(7, proto::SERVICE_READY);
  CAF_CHECK(!look(limits.leave));
  CAF_CHECK_EQUAL(end(limits.turn), proto::ROLLED_BACK);
}

CAF_TEST(an instance that was worn is measured again) {
  row.set_service("web");
  row.set_epoch(7);
  *row.add_evidence() = vital("memory", 1'000);
  place(9, proto::SERVICE_READY);
  enter(proto::VERIFY);
  CAF_CHECK_EQUAL(end(), proto::UNDER_WAY);
  facts.said = &said;
  auto& x = *said.add_instances();
  x.set_service("web");
  x.set_epoch(7);
  *x.add_vitals() = vital("memory", 10);
  CAF_CHECK_EQUAL(end(), proto::UNDER_WAY);
  x.set_epoch(9);
  CAF_CHECK_EQUAL(end(), proto::REGENERATED);
  CAF_CHECK_EQUAL(end(limits.verify), proto::REGENERATED);
}

CAF_TEST(an instance that nobody measured again is not held to be worn) {
  row.set_service("web");
  row.set_epoch(7);
  *row.add_evidence() = vital("memory", 1'000);
  place(9, proto::SERVICE_READY);
  enter(proto::VERIFY);
  auto x = look(limits.verify);
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->to(), proto::READMIT);
  CAF_CHECK_EQUAL(x->outcome(), proto::REGENERATED);
  CAF_CHECK(!x->why().empty());
}

CAF_TEST(an instance that does not come back is lost and a removed one is not) {
  row.set_service("web");
  row.set_epoch(7);
  enter(proto::RESTART);
  CAF_CHECK_EQUAL(end(limits.restart), proto::LOST);
  facts.removed = true;
  CAF_CHECK_EQUAL(end(), proto::ROLLED_BACK);
}

CAF_TEST(what has ended takes no more steps) {
  row.set_outcome(proto::REGENERATED);
  say(proto::QUIESCE);
  CAF_CHECK_EQUAL(next(), proto::NO_PHASE);
}

CAF_TEST(an instance is cured if it became ready below its limit) {
  *row.add_evidence() = measure(7, 10, 400);
  enter(proto::VERIFY);
  measure(8, 0, 5);
  CAF_CHECK(!look());
  measure(8, 10, 500);
  CAF_CHECK_EQUAL(end(), proto::REGENERATED);
  measure(8, 200, 200);
  CAF_CHECK_EQUAL(end(), proto::NOT_CURED);
}

CAF_TEST(waiting for its turn ends with a limit or a failed successor) {
  using namespace std::chrono_literals;
  measure(7, 10, 50);
  place(7, proto::SERVICE_READY);
  where.set_revision(1);
  where.set_renewal(proto::RENEW_IN_TURN);
  CAF_CHECK(!look(1h));
  measure(7, 10, 100);
  CAF_CHECK_EQUAL(end(3s), proto::ROLLED_BACK);
  facts.overlaps = true;
  CAF_CHECK(!look(3s));
  where.clear_renewal();
  facts.last_failure = "exit code 1";
  CAF_CHECK(look()->why() == "its successor failed: exit code 1");
}

CAF_TEST(a node stays while a service with overlap gets no successor) {
  enter(proto::DRAIN);
  say(proto::DRAIN);
  facts.services_here = 1;
  facts.others_serve = true;
  facts.overlaps = true;
  facts.stranded = "web: exit code 1";
  CAF_CHECK(!look(limits.move));
  facts.overlaps = false;
  CAF_CHECK_EQUAL(end(limits.move), proto::ROLLED_BACK);
  row.set_cause(proto::LIMIT);
  CAF_CHECK_EQUAL(next(limits.move), proto::CAPTURE);
}

CAF_TEST(a node stays until another has loaded its native services) {
  enter(proto::DRAIN);
  say(proto::DRAIN);
  facts.unloaded = "bank";
  CAF_CHECK(!look(limits.move));
  CAF_CHECK_EQUAL(end(std::chrono::hours{1}), proto::ROLLED_BACK);
  facts.unloadable = "bank: bad event";
  CAF_CHECK(look()->why() == "no other node can load service bank: bad event");
}

CAF_TEST_FIXTURE_SCOPE_END()
