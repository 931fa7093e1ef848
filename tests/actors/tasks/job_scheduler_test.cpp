// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/job_scheduler.hpp"

#include "planning/triggers/due_run.hpp"
#include "runtime/trigger/firing.hpp"
#include "tests/actors/manager_fixture.hpp"

#include <map>
#include <set>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

struct fixture : manager_fixture {
  fixture() {
    card.set_worker(true);
    card.set_has_user_code(true);
    start();
  }

  /// Returns a spec so large that each one needs its own command.
  static proto::TaskSpec large() {
    auto x = noop();
    x.set_data(std::string(size_t{100} << 10, 'x'));
    return x;
  }

  /// Restarts with a log that refuses the third large spec of a turn.
  void restart_with_room_for_two() {
    stop();
    replicator_options.max_waiting_bytes = size_t{300} << 10;
    start();
  }

  uint32_t item_code(const proto::Reply& x, int i) {
    return x.submit().items(i).error().code();
  }

  proto::TaskState state(const std::string& id) {
    return task(id).state();
  }

  uint32_t code_of_kind(const std::string& kind) {
    auto spec = noop();
    spec.set_kind(kind);
    return item_code(ask(submission(spec)), 0);
  }

  /// Tells the scheduler about a node with `card`.
  void list(const std::string& node, uint64_t incarnation,
            node_state state = node_state::healthy) {
    node_entry row;
    row.start = {node, incarnation};
    row.state = state;
    row.card = card.SerializeAsString();
    auto rows = std::make_shared<const std::vector<node_entry>>(1, row);
    caf::anon_send(scheduler, node_news{rows});
    consume_messages();
  }

  proto::NodeCard card;
};

constexpr auto invalid = static_cast<uint32_t>(ec::invalid_argument);
constexpr auto try_again = static_cast<uint32_t>(ec::not_leader);
constexpr auto overloaded = static_cast<uint32_t>(ec::overloaded);
constexpr auto unknown = static_cast<uint32_t>(ec::deadline_exceeded);

} // namespace

CAF_TEST_FIXTURE_SCOPE(job_scheduler_tests, fixture)

// -- submit -------------------------------------------------------------------

CAF_TEST(an answered submit is durable and waits) {
  auto writes = disk->writes();
  auto id = submit();
  CAF_CHECK_EQUAL(id, std::string{"1.1.1"});
  CAF_CHECK(disk->writes() > writes);
  auto found = task(id);
  CAF_CHECK_EQUAL(found.state(), proto::WAITING);
  CAF_CHECK_EQUAL(found.product(), std::string{"p"});
  CAF_CHECK_EQUAL(found.kind(), std::string{"noop"});
}

CAF_TEST(a submit is not answered before its commit) {
  disk->broken = true;
  auto open = request<proto::Reply>(front, submission(noop()));
  pass(500ms);
  CAF_CHECK(!open->value && !open->failed);
  disk->broken = false;
  pass(200ms);
  auto reply = need(open);
  CAF_CHECK_EQUAL(reply.submit().items(0).id(), std::string{"1.1.1"});
}

CAF_TEST(a repeated idempotency key names the task of its first submit) {
  auto spec = noop();
  spec.set_idempotency_key("k");
  auto id = submit(spec);
  auto again = ask(submission(spec)).submit().items(0);
  CAF_CHECK_EQUAL(again.id(), id);
  CAF_CHECK(again.duplicate());
  spec.set_priority(1);
  auto other = ask(submission(spec));
  CAF_CHECK_EQUAL(item_code(other, 0), static_cast<uint32_t>(ec::conflict));
}

CAF_TEST(more than a thousand specs are refused as a whole) {
  auto refused = ask(submission(noop(), 1'001));
  CAF_CHECK_EQUAL(refused.error().code(), invalid);
  auto accepted = ask(submission(noop(), 1'000));
  CAF_CHECK_EQUAL(accepted.submit().items_size(), 1'000);
  CAF_CHECK_EQUAL(accepted.submit().items(999).id(), std::string{"1.1.1000"});
}

CAF_TEST(a bad spec is refused alone and in its place) {
  auto x = submission(noop());
  x.mutable_submit()->add_specs("\xff\xff garbage");
  auto unknown = noop();
  unknown.set_kind("nobody-runs-this");
  x.mutable_submit()->add_specs(unknown.SerializeAsString());
  auto large = noop();
  large.set_data(std::string(size_t{1} << 20, 'x'));
  x.mutable_submit()->add_specs(large.SerializeAsString());
  x.mutable_submit()->add_specs("\x0a\x02\xc3\x28"); // Not UTF-8.
  x.mutable_submit()->add_specs(noop().SerializeAsString());
  auto reply = ask(x);
  CAF_REQUIRE_EQUAL(reply.submit().items_size(), 6);
  for (auto i = 1; i < 5; ++i)
    CAF_CHECK_EQUAL(item_code(reply, i), invalid);
  CAF_CHECK_EQUAL(reply.submit().items(0).id(), std::string{"1.1.1"});
  CAF_CHECK_EQUAL(reply.submit().items(5).id(), std::string{"1.1.2"});
}

CAF_TEST(similar specs keep their own keys and their limit on size) {
  proto::Request x;
  auto spec = noop();
  for (auto [key, size] :
       {std::pair{"a", 1u}, {"b", 2u}, {"c", 1u << 20}, {"b", 2u}, {"a", 3u}}) {
    spec.set_idempotency_key(key);
    spec.set_text(std::string(size, 'x'));
    x.mutable_submit()->add_specs(spec.SerializeAsString());
  }
  auto reply = ask(x);
  CAF_REQUIRE_EQUAL(reply.submit().items_size(), 5);
  CAF_CHECK_EQUAL(reply.submit().items(1).id(), std::string{"1.1.2"});
  CAF_CHECK_EQUAL(item_code(reply, 2), invalid);
  CAF_CHECK_EQUAL(reply.submit().items(3).id(), std::string{"1.1.2"});
  CAF_CHECK_EQUAL(item_code(reply, 4), static_cast<uint32_t>(ec::conflict));
}

CAF_TEST(a kind is known from the hello of its worker on) {
  auto spec = noop();
  spec.set_kind("own");
  CAF_CHECK_EQUAL(item_code(ask(submission(spec)), 0), invalid);
  auto w = make_worker();
  w->kinds = {"own"};
  hello(w);
  CAF_CHECK_EQUAL(state(submit(spec)), proto::WAITING);
}

CAF_TEST(an unknown kind is not final while a worker with C++ is arriving) {
  auto w = make_worker();
  w->kinds = {"own"};
  list("n1", 1);
  CAF_CHECK_EQUAL(code_of_kind("own"), try_again);
  CAF_CHECK_EQUAL(code_of_kind("noop"), 0u);
  hello(w);
  CAF_CHECK_EQUAL(code_of_kind("own"), 0u);
  CAF_CHECK_EQUAL(code_of_kind("newer"), invalid);
  list("n1", 2); // It may have restarted with more kinds.
  CAF_CHECK_EQUAL(code_of_kind("newer"), try_again);
  list("n1", 2, node_state::down);
  CAF_CHECK_EQUAL(code_of_kind("newer"), invalid);
}

CAF_TEST(a worker that never arrives is awaited for ten seconds) {
  list("n1", 1);
  pass(9s);
  CAF_CHECK_EQUAL(code_of_kind("own"), try_again);
  pass(1s);
  CAF_CHECK_EQUAL(code_of_kind("own"), invalid);
}

CAF_TEST(an unknown kind is not final before the node of the leader is listed) {
  stop();
  scheduler_options.awaits_nodes = true;
  scheduler_options.node = "m1";
  start();
  CAF_CHECK_EQUAL(code_of_kind("own"), try_again);
  list("m1", 1, node_state::left);
  CAF_CHECK_EQUAL(code_of_kind("own"), try_again);
  card.set_has_user_code(false);
  list("m1", 2);
  CAF_CHECK_EQUAL(code_of_kind("own"), invalid);
}

CAF_TEST(an empty submit is answered with nothing) {
  proto::Request x;
  x.mutable_submit();
  auto reply = ask(x);
  CAF_CHECK(!reply.has_error());
  CAF_CHECK(reply.has_submit());
  CAF_CHECK_EQUAL(reply.submit().items_size(), 0);
}

CAF_TEST(a large submit is split and answered in order) {
  auto entries = disk->last_index();
  auto reply = ask(submission(large(), 100));
  CAF_REQUIRE_EQUAL(reply.submit().items_size(), 100);
  for (auto i = 0; i < 100; ++i)
    CAF_CHECK_EQUAL(reply.submit().items(i).id(),
                    "1.1." + std::to_string(i + 1));
  CAF_CHECK(disk->last_index() - entries >= 50);
}

// -- leases -------------------------------------------------------------------

CAF_TEST(a pull is answered by a task that waits) {
  auto id = submit();
  auto worker = connect();
  pull(worker, 1);
  CAF_REQUIRE_EQUAL(worker->got.size(), 1u);
  CAF_CHECK_EQUAL(worker->seen, 1u);
  CAF_CHECK_EQUAL(worker->got[0].ref().attempt(), 1u);
  CAF_CHECK_EQUAL(worker->got[0].spec(), noop().SerializeAsString());
  auto found = task(id);
  CAF_CHECK_EQUAL(found.state(), proto::LEASED);
  CAF_CHECK_EQUAL(found.node(), std::string{"n1"});
}

CAF_TEST(a worker hears of a lease only after its commit) {
  submit();
  auto worker = connect();
  disk->broken = true;
  pull(worker, 1);
  pass(500ms);
  CAF_CHECK(worker->got.empty());
  disk->broken = false;
  pass(200ms);
  CAF_CHECK_EQUAL(worker->got.size(), 1u);
}

CAF_TEST(what the log takes very late is run all the same) {
  submit();
  auto worker = connect();
  disk->broken = true;
  pull(worker, 3);
  auto queued = request<proto::Reply>(front, submission(noop("q")));
  auto claimed = request<proto::Reply>(front, submission(noop()));
  pass(35s);
  CAF_CHECK(worker->got.empty());
  disk->broken = false;
  pass(500ms);
  CAF_CHECK(!need(queued).has_error());
  CAF_CHECK(!need(claimed).has_error());
  CAF_CHECK_EQUAL(worker->got.size(), 3u);
  // Their leases are watched, and end.
  pass(1500ms);
  proto::Request x;
  x.mutable_list()->add_states(proto::LEASED);
  CAF_CHECK_EQUAL(ask(x).list().tasks_size(), 0);
}

CAF_TEST(a submit that is taken in part says of each spec what became of it) {
  restart_with_room_for_two();
  auto x = submission(large());
  x.mutable_submit()->add_specs("\xff\xff garbage");
  for (auto i = 0; i < 3; ++i)
    x.mutable_submit()->add_specs(large().SerializeAsString());
  auto reply = ask(x);
  CAF_CHECK(!reply.has_error());
  CAF_REQUIRE_EQUAL(reply.submit().items_size(), 5);
  CAF_CHECK_EQUAL(reply.submit().items(0).id(), "1.1.1");
  CAF_CHECK_EQUAL(item_code(reply, 1), invalid);
  CAF_CHECK_EQUAL(reply.submit().items(2).id(), "1.1.2");
  CAF_CHECK_EQUAL(item_code(reply, 3), overloaded);
  CAF_CHECK_EQUAL(item_code(reply, 4), overloaded);
  CAF_CHECK_EQUAL(state("1.1.2"), proto::WAITING);
  proto::Request all;
  all.mutable_list();
  CAF_CHECK_EQUAL(ask(all).list().tasks_size(), 2);
}

CAF_TEST(a submit that is taken in part is not answered before its commits) {
  restart_with_room_for_two();
  disk->broken = true;
  auto open = request<proto::Reply>(front, submission(large(), 3));
  pass(500ms);
  CAF_CHECK(!open->value && !open->failed);
  disk->broken = false;
  pass(200ms);
  auto reply = need(open);
  CAF_CHECK_EQUAL(reply.submit().items(1).id(), "1.1.2");
  CAF_CHECK_EQUAL(item_code(reply, 2), overloaded);
}

CAF_TEST(a submit whose fate is unknown says so of each spec) {
  self->send_exit(replicator, caf::exit_reason::kill);
  consume_messages();
  auto reply = ask(submission(noop(), 2));
  CAF_CHECK(!reply.has_error());
  CAF_REQUIRE_EQUAL(reply.submit().items_size(), 2);
  CAF_CHECK_EQUAL(item_code(reply, 0), unknown);
  CAF_CHECK_EQUAL(item_code(reply, 1), unknown);
}

CAF_TEST(a submit that is taken in part does not give too much) {
  restart_with_room_for_two();
  submit();
  auto worker = connect();
  pull(worker, 6);
  worker->got.clear();
  auto reply = ask(submission(large(), 10));
  CAF_CHECK_EQUAL(item_code(reply, 9), overloaded);
  CAF_CHECK_EQUAL(worker->got.size(), 2u);
  for (auto i = 0; i < 10; ++i)
    submit();
  CAF_CHECK_EQUAL(worker->got.size(), 5u);
}

CAF_TEST(a task goes at once to a pull that waits) {
  submit(); // Makes the class known.
  auto worker = connect();
  pull(worker, 3);
  auto entries = disk->last_index();
  auto id = submit();
  CAF_REQUIRE_EQUAL(worker->got.size(), 2u);
  auto ids = worker->ids();
  CAF_CHECK_EQUAL(ids[1], id);
  // Submit and lease were one command.
  CAF_CHECK_EQUAL(disk->last_index(), entries + 1);
  CAF_CHECK_EQUAL(state(id), proto::LEASED);
}

CAF_TEST(large assignments travel in several messages) {
  stop();
  scheduler_options.max_assignments = {7, size_t{250} << 10};
  start();
  ask(submission(large(), 6));
  auto worker = connect();
  pull(worker, 5);
  CAF_CHECK_EQUAL(worker->seen, 3u);
  // An offer made after the first message creates no slots.
  worker->seen = 1;
  pull(worker, 3);
  CAF_CHECK_EQUAL(worker->got.size(), 5u);
}

CAF_TEST(each of several similar tasks is assigned with its own spec) {
  proto::Request x;
  auto spec = noop();
  for (auto* text : {"first", "second", "third"}) {
    spec.set_text(text);
    x.mutable_submit()->add_specs(spec.SerializeAsString());
  }
  ask(x); // These wait in the queue,
  auto worker = connect();
  pull(worker, 6);
  ask(x); // and these are leased at once.
  CAF_REQUIRE_EQUAL(worker->got.size(), 6u);
  for (auto i = 0; auto& assignment : worker->got)
    CAF_CHECK_EQUAL(assignment.spec(), x.submit().specs(i++ % 3));
}

CAF_TEST(no worker gets more than it pulled for) {
  ask(submission(noop(), 20));
  auto worker = connect();
  pull(worker, 3);
  CAF_CHECK_EQUAL(worker->got.size(), 3u);
  ask(submission(noop(), 5));
  CAF_CHECK_EQUAL(worker->got.size(), 3u);
  // Repeating an old offer does not create new slots.
  worker->seen = 0;
  pull(worker, 3);
  CAF_CHECK_EQUAL(worker->got.size(), 3u);
  worker->seen = 1;
  pull(worker, 2);
  CAF_CHECK_EQUAL(worker->got.size(), 5u);
}

CAF_TEST(no more is given than was pulled for with submits in flight) {
  submit();
  auto worker = connect();
  pull(worker, 4);
  CAF_REQUIRE_EQUAL(worker->got.size(), 1u);
  for (auto i = 0; i < 10; ++i)
    caf::anon_send(caf::actor_cast<caf::actor>(front), submission(noop()));
  consume_messages();
  CAF_CHECK_EQUAL(worker->got.size(), 4u);
}

CAF_TEST(all of a worker and all of the tasks are told apart) {
  ask(submission(noop(), 10));
  auto first = connect("n1");
  auto second = connect("n2");
  pull(first, 4);
  pull(second, 10);
  std::set<std::string> ids;
  for (auto& worker : {first, second})
    for (auto& id : worker->ids())
      CAF_CHECK(ids.insert(id).second);
  CAF_CHECK_EQUAL(ids.size(), 10u);
  CAF_CHECK_EQUAL(first->got.size(), 4u);
}

CAF_TEST(products take turns) {
  ask(submission(noop("a"), 50));
  ask(submission(noop("b"), 50));
  ask(submission(noop("c"), 2));
  auto worker = connect();
  pull(worker, 12);
  std::map<uint32_t, int> counts;
  for (auto& x : worker->got)
    ++counts[x.ref().task().product()];
  CAF_CHECK_EQUAL(counts[1], 5);
  CAF_CHECK_EQUAL(counts[2], 5);
  CAF_CHECK_EQUAL(counts[3], 2);
}

CAF_TEST(the higher priority goes first) {
  auto low = submit();
  auto spec = noop();
  spec.set_priority(5);
  auto high = submit(spec);
  auto worker = connect();
  pull(worker, 1);
  CAF_REQUIRE_EQUAL(worker->got.size(), 1u);
  auto ids = worker->ids();
  CAF_CHECK_EQUAL(ids[0], high);
  CAF_CHECK_EQUAL(state(low), proto::WAITING);
}

CAF_TEST(labels decide who gets a task) {
  auto spec = noop();
  spec.add_labels("gpu=yes");
  submit(spec);
  auto plain = connect("n1");
  pull(plain, 4);
  CAF_CHECK(plain->got.empty());
  auto special = make_worker("n2");
  special->labels = {"gpu=yes"};
  hello(special);
  pull(special, 4);
  CAF_CHECK_EQUAL(special->got.size(), 1u);
}

CAF_TEST(a task with more than 16 rules needs a worker that meets them all) {
  auto spec = noop();
  spec.set_node("n1");
  for (auto i = 0; i < 16; ++i)
    spec.add_labels("rule=" + std::to_string(i));
  submit(spec);
  auto w = make_worker("n1");
  w->labels = {spec.labels().begin() + 1, spec.labels().end()};
  hello(w);
  pull(w, 4);
  CAF_CHECK(w->got.empty());
  w->labels.push_back(spec.labels(0));
  hello(w); // Labels are read once for each connection.
  pull(w, 4);
  CAF_CHECK_EQUAL(w->got.size(), 1u);
  submit(spec);
  CAF_CHECK_EQUAL(w->got.size(), 2u);
}

CAF_TEST(a heavy task is given as many slots as it weighs) {
  auto heavy = noop();
  heavy.set_weight(3);
  auto id = submit(heavy);
  auto w = connect("n1");
  pull(w, 2);
  CAF_CHECK(w->got.empty());
  pull(w, 4);
  CAF_REQUIRE_EQUAL(w->got.size(), 1u);
  submit();
  submit();
  CAF_CHECK_EQUAL(w->got.size(), 2u);
  heavy.set_weight(1'001);
  auto refused = ask(submission(heavy)).submit().items(0);
  CAF_CHECK(refused.error().message().find("weight") != std::string::npos);
}

CAF_TEST(a heavy task that is given with its submit takes its slots) {
  auto heavy = noop();
  heavy.set_weight(3);
  auto w = connect("n1");
  pull(w, 4);
  submit(heavy); // Makes its class known.
  pull(w, 4);
  submit(heavy);
  CAF_REQUIRE_EQUAL(w->got.size(), 2u);
  submit();
  submit();
  CAF_CHECK_EQUAL(w->got.size(), 3u);
}

CAF_TEST(a pull of a node that never said hello gets nothing) {
  submit();
  auto stranger = make_worker();
  pull(stranger, 4);
  CAF_CHECK(stranger->got.empty());
  CAF_CHECK_EQUAL(state("1.1.1"), proto::WAITING);
}

CAF_TEST(a worker that is gone gets nothing) {
  auto worker = connect();
  pull(worker, 4);
  disconnect(worker);
  CAF_CHECK_EQUAL(state(submit()), proto::WAITING);
}

CAF_TEST(a lease whose worker is gone before it was told is given back) {
  auto id = submit();
  auto gone = connect("n1");
  disk->broken = true;
  pull(gone, 1);
  disconnect(gone);
  disk->broken = false;
  pass(200ms);
  // It counts as never started, so the task pauses and comes back.
  auto found = task(id);
  CAF_CHECK_EQUAL(found.state(), proto::WAITING);
  CAF_CHECK_EQUAL(found.tries(), 0u);
  CAF_CHECK_EQUAL(found.attempts(0).reason(), proto::NEVER_STARTED);
}

CAF_TEST(a new leader goes on with what waits) {
  ask(submission(noop(), 3));
  stop();
  start();
  auto worker = connect();
  pull(worker, 2);
  CAF_CHECK_EQUAL(worker->got.size(), 2u);
}

CAF_TEST(a trigger waits while the shard lacks a time zone that its run needs) {
  auto fate_of = [&](const char* not_before) {
    proto::Trigger x;
    x.set_name("p/t");
    x.mutable_task()->set_kind("noop");
    auto spec = unwrap(make_firing(x, 0, nullptr));
    auto& run = *spec.mutable_flow();
    run.set_trigger(x.name());
    run.set_zone("Mars/Olympus");
    run.mutable_flow()->mutable_jobs(0)->set_not_before(not_before);
    return fate_in(ask(submission(spec)), 0).what;
  };
  CAF_CHECK(fate_of("06:00") == run_fate::refused);
  CAF_CHECK(fate_of("10m") == run_fate::started);
}

CAF_TEST_FIXTURE_SCOPE_END()
