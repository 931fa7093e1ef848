// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/dispatcher.hpp"

#include "runtime/spec/label_rules.hpp"
#include "tests/runtime/dispatch/dispatcher_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using strings = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(dispatcher_tests, test::dispatcher_fixture)

CAF_TEST(a task for one node waits for it) {
  aut.offer({"a", 1}, exec, {}, slot_offer{5});
  aut.offer({"b", 1}, exec, {}, slot_offer{1});
  aut.define_class(2, "exec", {"@node=b"});
  aut.define_class(3, "exec", {"@node=c"});
  add(1, 2, 2);
  add(1, 3, 1);
  auto picks = aut.pick_all(queue, 10);
  CAF_REQUIRE(picks.size() == 1);
  CAF_CHECK(picks[0].worker.node == "b");
  CAF_CHECK(to_string(aut.explain(3)).starts_with("it must run on node c,"));
  aut.offer({"c", 7}, exec, {}, slot_offer{5});
  picks = aut.pick_all(queue, 10);
  CAF_REQUIRE(picks.size() == 1);
  CAF_CHECK(picks[0].worker.node == "c" && picks[0].task_class == 3);
}

CAF_TEST(a task returns to where it has failed only for lack of room) {
  aut.offer(n1, exec, {}, slot_offer{5});
  aut.offer(n2, exec, {}, slot_offer{1});
  add(1, 1, 2);
  queue.failures = {{1, {"n1"}}, {2, {"n1"}}};
  auto picks = aut.pick_all(queue, 10);
  CAF_REQUIRE(picks.size() == 2);
  CAF_CHECK(picks[0].worker == n2 && picks[1].worker == n1);
}

CAF_TEST(a task prefers the worker with its files but does not wait for it) {
  aut.offer(n1, exec, {}, slot_offer{5});
  aut.offer(n2, exec, {}, slot_offer{1});
  proto::Pull pull;
  (*pull.mutable_cached()->mutable_bytes())[7] = 1'000;
  aut.hear_files(n2, pull);
  add(1, 1, 2);
  queue.files = {{1, {7}}, {2, {7}}};
  auto picks = aut.pick_all(queue, 10);
  CAF_REQUIRE(picks.size() == 2);
  CAF_CHECK(picks[0].worker == n2 && picks[1].worker == n1);
}

CAF_TEST(a full store holds back only tasks with outputs) {
  aut.offer(n1, exec, {}, slot_offer{5});
  aut.define_class(2, "exec", {});
  proto::Pull pull;
  pull.add_awaits_store(1);
  aut.hear_files(n1, pull);
  add(1, 1, 1);
  add(1, 2, 1);
  add(2, 1, 1);
  queue.files = {{1, {}}, {3, {}}};
  CAF_CHECK_EQUAL(aut.pick_all(queue, 10).size(), 2u);
  CAF_CHECK(!aut.in_flight({1, 1, 1}));
  aut.hear_files(n1, {});
  CAF_CHECK_EQUAL(aut.pick_all(queue, 10).size(), 1u);
}

CAF_TEST(a script waits for a worker node) {
  aut.offer({"client", 1}, exec, {}, slot_offer{5});
  aut.define_class(2, "exec", {std::string{needs_node_label}});
  add(1, 2, 1);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  CAF_CHECK(to_string(aut.explain(2)).contains("need a worker node"));
  aut.offer(n1, exec, {std::string{needs_node_label}}, slot_offer{1});
  CAF_CHECK(aut.pick_all(queue, 10).size() == 1);
}

CAF_TEST(the queue orders by priority and then by age) {
  using position = queue_position;
  CAF_CHECK((position{5, 9, 9} < position{4, 1, 1}));
  CAF_CHECK((position{5, 1, 9} < position{5, 2, 1}));
  CAF_CHECK((position{5, 2, 1} < position{5, 2, 2}));
  CAF_CHECK((position{-1, 1, 1} > position{0, 7, 7}));
}

CAF_TEST(a pick takes the slot and is made once) {
  add(1, 1, 2);
  aut.offer(n1, exec, {}, 3);
  auto xs = aut.pick_all(queue, 10);
  CAF_REQUIRE_EQUAL(xs.size(), 2u);
  CAF_CHECK(xs[0] == (dispatcher::pick{{1, 1, 1}, 1, n1}));
  CAF_CHECK_EQUAL(aut.free_slots(), 1u);
  CAF_CHECK_EQUAL(aut.in_flight(), 2u);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
}

CAF_TEST(a refused pick gives the slot back and is made again) {
  add(1, 1, 1);
  aut.offer(n1, exec, {}, 1);
  auto xs = aut.pick_all(queue, 10);
  CAF_REQUIRE_EQUAL(xs.size(), 1u);
  aut.settled(xs[0].id, false);
  CAF_CHECK_EQUAL(aut.free_slots(), 1u);
  CAF_CHECK(aut.pick_all(queue, 10) == xs);
}

CAF_TEST(an offer does not give away again what is in flight) {
  add(1, 1, 5);
  aut.offer(n1, exec, {}, 2);
  auto xs = aut.pick_all(queue, 10);
  CAF_REQUIRE_EQUAL(xs.size(), 2u);
  aut.offer(n1, exec, {}, 2);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  grant(xs[0]);
  grant(xs[1]);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  aut.offer(n1, exec, {}, 2);
  CAF_CHECK_EQUAL(aut.pick_all(queue, 10).size(), 2u);
}

CAF_TEST(a worker that left and came back is not overloaded) {
  add(1, 1, 3);
  aut.offer(n1, exec, {}, 2);
  auto xs = aut.pick_all(queue, 10);
  aut.withdraw(n1);
  CAF_CHECK_EQUAL(aut.free_slots(), 0u);
  aut.offer(n1, exec, {}, 2);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  for (auto& x : xs)
    aut.settled(x.id, false);
  CAF_CHECK_EQUAL(aut.free_slots(), 2u);
}

CAF_TEST(an urgent task behind the cursor is next) {
  add(1, 1, 3);
  aut.offer(n1, exec, {}, 1);
  auto first = aut.pick_all(queue, 10);
  add(1, 1, 1, 7);
  aut.offer(n2, exec, {}, 1);
  auto second = aut.pick_all(queue, 10);
  CAF_CHECK_EQUAL(first.at(0).id.sequence, 1u);
  CAF_CHECK_EQUAL(second.at(0).id.sequence, 4u);
}

CAF_TEST(products take turns) {
  add(1, 1, 50);
  add(2, 1, 50);
  add(3, 1, 10);
  std::map<uint32_t, int> counts;
  uint64_t incarnation = 0;
  for (auto round = 0; round < 10; ++round) {
    // Two calls, since the second continues the turns of the first.
    for (uint32_t n : {2, 1}) {
      aut.offer({"n", ++incarnation}, exec, {}, n);
      for (auto& x : aut.pick_all(queue, 100))
        ++counts[x.id.product];
    }
    for (auto& [product, n] : counts)
      CAF_CHECK_EQUAL(n, round + 1);
  }
}

CAF_TEST(priority and age decide between the classes of a product) {
  aut.define_class(2, "sleep", {});
  add(1, 1, 2);
  add(1, 2, 1);
  add(1, 1, 1);
  add(1, 2, 1, 5);
  aut.offer(n1, {"exec", "sleep"}, {}, 10);
  std::vector<uint64_t> order;
  for (auto& x : aut.pick_all(queue, 10))
    order.push_back(x.id.sequence);
  CAF_CHECK((order == std::vector<uint64_t>{5, 1, 2, 3, 4}));
}

CAF_TEST(a turn has several tasks only after short ones) {
  add(1, 1, 20);
  add(2, 1, 20);
  aut.hear_end(1, true);
  aut.hear_end(2, false);
  aut.offer(n1, exec, {}, 48);
  std::string order;
  for (auto& x : aut.pick_all(queue, 9))
    order += std::to_string(x.id.product);
  CAF_CHECK_EQUAL(order, "111222111");
}

CAF_TEST(long tasks are not sent ahead and not kept out by those that are) {
  add(1, 1, 20);
  add(2, 1, 20);
  aut.hear_end(1, true);
  auto full = slot_offer{4}.less(4);
  full.free = 12;
  aut.offer(n1, exec, {}, full);
  aut.hear_holdings(n1, {{1, 3}, {2, 1}});
  CAF_CHECK(aut.pick_all(queue, 20).empty());
  queue.waiting[{2, 1}].clear();
  CAF_CHECK_EQUAL(aut.pick_all(queue, 20).size(), 12u);
}

CAF_TEST(room is left to another shard until it does not come for it) {
  add(2, 1, 9);
  dispatcher other;
  other.define_class(1, "exec", {});
  other.mark_ready(2, 1);
  other.offer(n1, exec, {}, 8);
  auto demand = other.demand(queue);
  queue.waiting.clear();
  add(1, 1, 9);
  aut.offer(n1, exec, {}, 8);
  std::string picks;
  for (auto second = 0; second < 7; ++second) {
    aut.set_time(std::chrono::seconds{second});
    aut.hear(demand);
    picks += std::to_string(aut.pick_all(queue, 20).size());
  }
  CAF_CHECK_EQUAL(picks, "4000040");
}

CAF_TEST(a demand outlasts its leader until the next one knows the workers) {
  add(2, 1, 9);
  dispatcher before;
  dispatcher after;
  for (auto* x : {&before, &after}) {
    x->define_class(1, "exec", {});
    x->mark_ready(2, 1);
  }
  before.offer(n1, exec, {}, 8);
  auto lasting = before.demand(queue);
  lasting.set_valid_ms(180'000);
  auto first = after.demand(queue);
  first.set_is_first(true);
  CAF_REQUIRE(first.items().empty());
  queue.waiting.clear();
  add(1, 1, 9);
  aut.hear(lasting);
  aut.hear(first);
  aut.offer(n1, exec, {}, 8);
  CAF_CHECK_EQUAL(aut.pick_all(queue, 20).size(), 4u);
  CAF_CHECK_EQUAL(aut.ready_pairs(), 2u);
  // The new leader sends nothing more if it has no tasks.
  aut.set_time(std::chrono::seconds{5});
  CAF_CHECK_EQUAL(aut.pick_all(queue, 20).size(), 4u);
  CAF_CHECK_EQUAL(aut.ready_pairs(), 1u);
}

CAF_TEST(room that another shard makes is not kept for a larger task) {
  dispatcher other;
  for (auto* x : {&aut, &other}) {
    x->offer(n1, exec, {}, slot_offer{8}.less(8));
    x->hear_holdings(n1, {{1, 8}});
  }
  for (auto slots : {6u, 5u, 4u}) {
    aut.define_class(slots, "exec", {}, slots);
    add(2, slots, 1);
  }
  CAF_CHECK(aut.pick_all(queue, 9).empty());
  other.hear(aut.demand(queue));
  movable half{.key = {{1, 1, 1}, 1}, .worker = n1, .size = 4};
  CAF_CHECK_EQUAL(other.make_room(queue, {half}).size(), 1u);
  aut.hear(other.demand(queue));
  aut.offer(n1, exec, {}, slot_offer{8}.less(4));
  CAF_CHECK_EQUAL(aut.pick_all(queue, 9).size(), 1u);
}

CAF_TEST(a victim does not return while a gang waits for the next one) {
  aut.define_class(2, "exec", {}, 1, {}, 2);
  std::vector<movable> running;
  for (auto& x : {n1, n2}) {
    aut.offer(x, exec, {}, slot_offer{1}.less(1));
    aut.hear_holdings(x, {{1, 1}});
    running.push_back({.key = {{1, 1, ++sequence}, 1}, .worker = x, .size = 1});
  }
  add(1, 2, 1, 9);
  CAF_CHECK(aut.make_room(queue, {running[0]}).empty());
  CAF_CHECK_EQUAL(aut.make_room(queue, running).size(), 2u);
  // This task could pass a mere reservation.
  queue.traits[sequence + 1].limit = std::chrono::seconds{1};
  add(1, 1, 1);
  aut.offer(n1, exec, {}, slot_offer{1});
  running[1].is_leaving = true;
  for (auto i = 0; i < 9; ++i) {
    aut.set_time(std::chrono::seconds{i});
    CAF_CHECK(aut.pick_all(queue, 9).empty());
    CAF_CHECK(aut.make_room(queue, {running[1]}).empty());
  }
  aut.offer(n2, exec, {}, slot_offer{1});
  auto picks = aut.pick_all(queue, 9);
  CAF_REQUIRE(picks.size() == 1);
  CAF_CHECK(picks[0].task_class == 2);
}

CAF_TEST(a gang preempts for another shard and only on workers that it can use) {
  dispatcher other;
  for (auto* x : {&aut, &other}) {
    x->offer(n1, exec, {}, slot_offer{1}.less(1));
    x->offer(n2, exec, {}, slot_offer{1});
    x->offer(n3, exec, {std::string{loopback_label}}, slot_offer{1});
    x->hear_holdings(n1, {{1, 1}});
  }
  aut.define_class(2, "exec", {}, 1, {}, 2);
  add(2, 2, 1);
  other.hear(aut.demand(queue));
  movable victim{.key = {{1, 1, 1}, 1}, .worker = n1, .size = 1};
  CAF_CHECK_EQUAL(other.make_room(queue, {victim}).size(), 1u);
  aut.hear(other.demand(queue));
  // Only the worker that the gang cannot use is left for other tasks.
  add(3, 1, 2);
  queue.traits[sequence].limit = std::chrono::seconds{1};
  auto picks = aut.pick_all(queue, 9);
  CAF_REQUIRE(picks.size() == 1);
  CAF_CHECK(picks[0].worker == n3);
  slot_offer failing{1};
  failing.free = 0;
  other.offer(n2, exec, {}, failing);
  CAF_CHECK(other.make_room(queue, {victim}).empty());
}

CAF_TEST(a gang does not count on the idle worker that a larger one reserves) {
  aut.offer(n1, exec, {}, slot_offer{1});
  for (auto& x : {n2, n3})
    aut.offer(x, exec, {}, slot_offer{1}.less(1));
  for (auto nodes : {3u, 2u}) {
    aut.define_class(nodes, "exec", {}, 1, {}, nodes);
    add(1, nodes, 1, 9);
  }
  CAF_CHECK(aut.pick_all(queue, 9).empty());
  std::vector<movable> running{
    {.key = {{1, 1, 8}, 1}, .worker = n2, .size = 1}};
  CAF_CHECK(aut.make_room(queue, running).empty());
  running.push_back({.key = {{1, 1, 9}, 1}, .worker = n3, .size = 1});
  CAF_CHECK_EQUAL(aut.make_room(queue, running).size(), 2u);
}

CAF_TEST(a free slot beside another rank is no capacity for a gang) {
  aut.define_class(2, "exec", {}, 1, {}, 2);
  aut.offer(n1, exec, {}, slot_offer{2}.less(1));
  const restart_need gang{2, {"n1", "n2"}};
  CAF_CHECK((aut.rooms_for({gang, {1}}, {"n2"}) == std::vector{false, true}));
  aut.offer(n3, exec, {std::string{loopback_label}}, slot_offer{1});
  CAF_CHECK(!aut.rooms_for({gang}, {"n2"}).at(0));
  aut.offer(n1, exec, {}, slot_offer{1}.less(1));
  aut.offer(n3, exec, {}, slot_offer{1});
  CAF_CHECK((aut.rooms_for({gang, {1}}, {"n2"}) == std::vector{true, false}));
  CAF_CHECK(!aut.rooms_for({gang}, {"n1", "n2"}).at(0));
}

CAF_TEST(a gang returns to the nodes that have its work) {
  aut.define_class(2, "exec", {}, 1, {}, 2);
  for (auto& x : {n1, n2, n3})
    aut.offer(x, exec, {}, slot_offer{1});
  add(1, 2, 1);
  queue.work[sequence] = {"n3", "n1"};
  auto pick = aut.pick_all(queue, 9).at(0);
  CAF_CHECK(pick.worker == n3 && pick.others == std::vector{n1});
}

CAF_TEST(room below a cap is kept for a large task but not for good) {
  limits_by_product limits;
  limits[1].set_max_slots(3);
  aut.set_limits(limits);
  aut.define_class(2, "exec", {}, 3);
  add(1, 1, 9);
  add(1, 2, 1, 9);
  aut.hear_holdings(n1, {{1, 2}});
  for (auto slots : {4u, 9u}) {
    aut.offer(n1, exec, {}, slot_offer{slots}.less(2));
    CAF_CHECK(aut.pick_all(queue, 9).empty());
  }
  aut.set_time(std::chrono::seconds{61});
  CAF_CHECK_EQUAL(aut.pick_all(queue, 9).size(), 1u);
}

CAF_TEST(a task that fits no worker reserves nothing below a cap) {
  limits_by_product limits;
  limits[1].set_max_slots(6);
  aut.set_limits(limits);
  aut.define_class(2, "exec", {}, 5);
  add(1, 2, 1);
  add(1, 1, 9);
  aut.hear_holdings(n1, {{1, 1}});
  aut.offer(n1, exec, {}, slot_offer{4}.less(1));
  CAF_CHECK_EQUAL(aut.pick_all(queue, 9).size(), 3u);
}

CAF_TEST(work is spread over the workers) {
  add(1, 1, 7);
  aut.offer(n1, exec, {}, 4);
  aut.offer(n2, exec, {}, 4);
  aut.offer(n3, exec, {"zone=a"}, 4);
  std::map<std::string, int> counts;
  for (auto& x : aut.pick_all(queue, 6))
    ++counts[x.worker.node];
  CAF_CHECK_EQUAL(counts["n1"], 2);
  CAF_CHECK_EQUAL(counts["n2"], 2);
  CAF_CHECK_EQUAL(counts["n3"], 2);
}

CAF_TEST(a claim takes a slot unless tasks wait for it) {
  CAF_CHECK(!aut.claim(1));
  CAF_CHECK(!aut.claim(99));
  aut.offer(n1, exec, {}, 1);
  CAF_CHECK(aut.claim(1) == n1);
  CAF_CHECK(!aut.claim(1));
  aut.claim_settled(1, n1, false);
  CAF_CHECK_EQUAL(aut.free_slots(), 1u);
  add(2, 1, 1);
  CAF_CHECK(!aut.claim(1));
}

CAF_TEST(a claim does not wait for tasks that run elsewhere) {
  aut.define_class(2, "exec", {"gpu=yes"});
  add(1, 2, 1);
  aut.offer(n1, exec, {}, 1);
  CAF_CHECK(aut.claim(1) == n1);
  aut.claim_settled(1, n1, true);
  CAF_CHECK_EQUAL(aut.free_slots(), 0u);
  aut.offer(n2, exec, {"gpu=yes"}, 1);
  CAF_CHECK(!aut.claim(1));
}

CAF_TEST(a heavy task takes as many slots as it weighs) {
  aut.define_class(2, "exec", {}, 3);
  add(1, 2, 2);
  aut.offer(n1, exec, {}, 4);
  auto xs = aut.pick_all(queue, 10);
  CAF_REQUIRE_EQUAL(xs.size(), 1u);
  CAF_CHECK_EQUAL(aut.free_slots(), 1u);
  aut.settled(xs[0].id, false);
  CAF_CHECK_EQUAL(aut.free_slots(), 4u);
  grant(aut.pick_all(queue, 10).at(0));
  CAF_CHECK_EQUAL(aut.free_slots(), 1u);
}

CAF_TEST(a heavy task is not passed by for ever) {
  aut.define_class(2, "exec", {}, 4);
  add(1, 1, 1'000);
  slot_offer slots{4};
  aut.offer(n1, exec, {}, slots);
  for (auto& x : aut.pick_all(queue, 10))
    grant(x);
  add(2, 2, 1);
  // Each time, one more slot is free. A light task would take it at once.
  size_t light = 0;
  auto heavy = false;
  for (uint32_t free = 1; !heavy && free <= 4; ++free) {
    slots.idle = slots.free = free;
    aut.offer(n1, exec, {}, slots);
    for (auto& x : aut.pick_all(queue, 10)) {
      grant(x);
      heavy = x.task_class == 2;
      light += heavy ? 0 : 1;
      free = 0;
    }
    CAF_REQUIRE(light <= 1); // Its turn may have come first.
  }
  CAF_CHECK(heavy);
}

CAF_TEST(nobody is saved for a heavy task that waits no more) {
  aut.define_class(2, "exec", {}, 4);
  slot_offer slots{4};
  slots.idle = slots.free = 2;
  aut.offer(n1, exec, {}, slots);
  add(2, 2, 1);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  queue.waiting[{2, 2}].clear();
  add(1, 1, 2);
  CAF_CHECK_EQUAL(aut.pick_all(queue, 10).size(), 2u);
}

CAF_TEST(a heavy task takes slots beyond the share of its shard) {
  aut.define_class(2, "exec", {}, 3);
  add(1, 2, 1);
  slot_offer slots{4};
  slots.free = 2;
  aut.offer(n1, exec, {}, slots);
  CAF_CHECK_EQUAL(aut.pick_all(queue, 10).size(), 1u);
  CAF_CHECK_EQUAL(aut.free_slots(), 0u);
}

CAF_TEST(it knows who could run a class) {
  aut.define_class(2, "exec", {"gpu=yes"}, 3);
  strings kinds{"sleep", "exec"};
  CAF_CHECK(aut.could_run(2, kinds, {"gpu=yes"}, 3));
  CAF_CHECK(!aut.could_run(2, kinds, {"gpu=yes"}, 2));
  CAF_CHECK(!aut.could_run(2, kinds, {}, 3));
  CAF_CHECK(!aut.could_run(2, {"sleep"}, {"gpu=yes"}, 3));
  CAF_CHECK(!aut.could_run(99, kinds, {"gpu=yes"}, 3));
}

CAF_TEST(it says why a heavy class waits) {
  using cause = why_waiting::cause;
  aut.define_class(2, "exec", {}, 3);
  aut.offer(n1, exec, {}, 2);
  CAF_CHECK(aut.explain(2).why == cause::too_heavy);
  CAF_CHECK_EQUAL(to_string(aut.explain(2)),
                  "it takes 3 slots, and no connected worker that could run it "
                  "has more than 2");
  slot_offer slots{4};
  slots.idle = slots.free = 2;
  aut.offer(n1, exec, {}, slots);
  CAF_CHECK(aut.explain(2).why == cause::not_together);
  aut.offer(n1, exec, {}, 4);
  CAF_CHECK(aut.explain(2).why == cause::free_slots);
}

CAF_TEST(a pick costs one read whatever waits) {
  for (uint32_t product = 1; product <= 5'000; ++product)
    add(product, 1, product == 1 ? 20'000 : 1);
  aut.offer(n1, exec, {}, 100'000);
  auto picks = aut.pick_all(queue, 5'000);
  CAF_CHECK_EQUAL(picks.size(), 5'000u);
  CAF_CHECK_EQUAL(queue.reads, 5'000u);
  // All products but the first turn out to be empty, once.
  for (auto& x : picks)
    grant(x);
  queue.reads = 0;
  CAF_CHECK_EQUAL(aut.pick_all(queue, 1'000).size(), 1'000u);
  CAF_CHECK_EQUAL(queue.reads, 5'999u);
  CAF_CHECK_EQUAL(aut.ready_pairs(), 1u);
  queue.reads = 0;
  CAF_CHECK_EQUAL(aut.pick_all(queue, 1'000).size(), 1'000u);
  CAF_CHECK_EQUAL(queue.reads, 1'000u);
}

CAF_TEST(nothing is read for classes that nobody can run) {
  aut.define_class(2, "exec", {"gpu=yes"});
  add(1, 2, 100);
  aut.offer(n1, exec, {}, 10);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  CAF_CHECK_EQUAL(queue.reads, 0u);
}

CAF_TEST(a rule that cannot be read is met by nobody) {
  aut.define_class(2, "exec", {"gpu"});
  add(1, 2, 1);
  aut.offer(n1, exec, {"gpu=yes"}, 10);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  CAF_CHECK(aut.explain(2).why == why_waiting::cause::no_such_labels);
}

CAF_TEST(unknown classes and ids are ignored) {
  aut.mark_ready(1, 99);
  aut.settled({1, 1, 1}, true);
  aut.withdraw(n1);
  aut.claim_settled(1, n1, true);
  CAF_CHECK(!aut.known_class(99));
  CAF_CHECK_EQUAL(aut.ready_pairs(), 0u);
}

CAF_TEST(it says why a class waits) {
  using cause = why_waiting::cause;
  aut.define_class(2, "resize", {"gpu=yes", "zone!=a"});
  auto said = [this](cause why, const std::string& text) {
    auto x = aut.explain(2);
    CAF_CHECK(x.why == why);
    CAF_CHECK_EQUAL(to_string(x), text);
  };
  CAF_CHECK(aut.explain(99).why == cause::unknown_class);
  said(cause::no_worker, "no connected worker takes tasks");
  aut.offer(n1, exec, {}, 1);
  said(cause::no_such_kind,
       "the only connected worker does not run the kind 'resize'");
  aut.offer(n2, {"resize"}, {"zone=b"}, 1);
  said(cause::no_such_labels, "no connected worker that runs the kind 'resize' "
                              "has the labels it asks for: gpu=yes");
  aut.offer(n3, {"resize"}, {"gpu=yes", "zone=a"}, 1);
  said(cause::no_such_labels, "no connected worker that runs the kind 'resize' "
                              "has the labels it asks for: gpu=yes, zone!=a");
  aut.offer(n3, {"resize"}, {"gpu=yes"}, 0);
  said(cause::all_busy, "the only worker that can run it is busy");
  aut.offer(n3, {"resize"}, {"gpu=yes"}, 2);
  said(cause::free_slots, "1 matching worker with 2 free slots: it starts "
                          "after the tasks ahead of it");
}

CAF_TEST(tasks ahead are counted up to a limit) {
  add(1, 1, 5);
  add(1, 1, 2, 3);
  CAF_CHECK_EQUAL(count_ahead(queue, 1, 1, {0, 1, 4}, 100), 5u);
  CAF_CHECK_EQUAL(count_ahead(queue, 1, 1, {0, 1, 4}, 3), 3u);
  CAF_CHECK_EQUAL(count_ahead(queue, 1, 1, {3, 1, 6}, 100), 0u);
  CAF_CHECK_EQUAL(count_ahead(queue, 2, 1, {0, 1, 4}, 100), 0u);
}

CAF_TEST(only so many tasks of a pool run of each product) {
  aut.define_class(2, "exec", {}, 1, {{"db", 2}});
  aut.offer(n1, exec, {}, {10});
  add(1, 2, 5);
  add(2, 2, 1);
  CAF_CHECK(!aut.claim(2));
  auto picked = aut.pick_all(queue, 100);
  CAF_REQUIRE_EQUAL(picked.size(), 3u); // Two of one product, one of the other.
  CAF_CHECK(aut.forecast(queue, 1, 2, {0, 1, 3}).pool.has_value());
  CAF_CHECK(!aut.forecast(queue, 2, 2, {0, 1, 7}).pool.has_value());
  for (auto& x : picked) {
    ++queue.leased[{x.id.product, "db"}];
    grant(x);
  }
  CAF_CHECK(aut.pick_all(queue, 100).empty());
  // New tasks without pools are not held up.
  CAF_CHECK(aut.claim(1).has_value());
  --queue.leased[{1, "db"}];
  aut.lease_ended(1);
  CAF_CHECK_EQUAL(aut.pick_all(queue, 100).size(), 1u);
}

CAF_TEST(a lease that was refused takes no place in a pool) {
  aut.define_class(2, "exec", {}, 1, {{"db", 1}});
  aut.offer(n1, exec, {}, {10});
  add(1, 2, 2);
  auto first = aut.pick_all(queue, 100);
  CAF_REQUIRE_EQUAL(first.size(), 1u);
  CAF_CHECK(aut.settled(first[0].id, false));
  auto again = aut.pick_all(queue, 100);
  CAF_REQUIRE_EQUAL(again.size(), 1u);
  CAF_CHECK(again[0].id == first[0].id);
}

CAF_TEST(classes are forgotten unless something refers to them) {
  aut.offer(n1, exec, {}, slot_offer{3});
  for (uint32_t i = 2; i <= 6; ++i)
    aut.define_class(i, "exec", {}, i < 5 ? 1 : i,
                     std::vector<pool_limit>(i == 3 ? 0 : 1, {"p", 1}));
  CAF_REQUIRE(aut.claim(3));
  add(1, 2, 1);
  add(1, 4, 1);
  add(1, 5, 1);
  auto picks = aut.pick_all(queue, 9);
  CAF_REQUIRE_EQUAL(picks.size(), 1u);
  aut.forget_classes({4});
  for (uint32_t i = 1; i <= 6; ++i)
    CAF_CHECK_EQUAL(aut.known_class(i), i >= 2 && i <= 4);
  aut.claim_settled(3, n1, false);
  grant(picks[0]);
  aut.forget_classes({4});
  CAF_CHECK(aut.pick_all(queue, 9).at(0).task_class == 4);
}

CAF_TEST_FIXTURE_SCOPE_END()
