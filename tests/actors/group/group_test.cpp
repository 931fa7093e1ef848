// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/group.hpp"

#include "actors/failed_check.hpp"
#include "tests/actors/manager_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// A manager with one shard and a real GROUP. Its DIRECTORY hears of the shard
/// through a listener that remembers the last `lead_info`.
struct fixture : manager_fixture {
  fixture() {
    store = unwrap(tables::open(folder.path() / "tables", tables_setup()));
    start_cluster();
    centre
      = sys.spawn(information_centre, centre_options, cluster_store, cluster);
    front = sys.spawn(directory,
                      directory_options{"m1", "m1:1", true, [] {}, shards});
    self->send(
      front, lead_info{
               cluster_group, {}, {}, centre, cluster, cluster_store, 1, true});
    group_options options;
    options.replicate = replicator_options;
    options.replicate.group = shard_group(0);
    options.accept = scheduler_options;
    options.follow = tracker_options;
    options.threads = false;
    options.reopen = [this] {
      return std::shared_ptr{
        unwrap(tables::open(folder.path() / "tables", tables_setup()))};
    };
    auto listen = [this](caf::event_based_actor* me, int) -> caf::behavior {
      me->set_default_handler(caf::drop);
      return {[this](lead_info& x) {
        newest = x;
        self->send(front, std::move(x));
      }};
    };
    listener = sys.spawn(listen, 0);
    group_contacts contacts;
    contacts.directory = caf::actor_cast<local_directory_actor>(listener);
    shard
      = sys.spawn(group, std::move(options), contacts, disk, std::move(store));
    self->monitor(shard);
    consume_messages();
  }

  ~fixture() override {
    newest = {};
    self->send_exit(shard, caf::exit_reason::kill);
    self->send_exit(listener, caf::exit_reason::kill);
    consume_messages();
  }

  /// Ends the TASK_TRACKER as if it had thrown.
  void fail() {
    self->send_exit(newest.tracker, caf::sec::runtime_error);
    pass(1s);
  }

  bool has_ended() {
    self->receive([this](const caf::down_msg&) { ended = true; },
                  caf::after(0s) >> [] {});
    return ended;
  }

  proto::TreePart tree() {
    proto::Request x;
    x.mutable_tree();
    return need(request<proto::Reply>(shard, x)).tree().root();
  }

  lead_info newest;
  caf::actor listener;
  group_impl shard;
  bool ended = false;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(group_tests, fixture)

CAF_TEST(children of a leader that fail are started again on the same tables) {
  CAF_REQUIRE(newest.leads);
  auto id = submit();
  auto before = newest;
  fail();
  CAF_CHECK(!has_ended());
  CAF_REQUIRE(newest.leads);
  CAF_CHECK_EQUAL(newest.term, before.term);
  CAF_CHECK(newest.tracker != before.tracker);
  CAF_CHECK(newest.scheduler != before.scheduler);
  CAF_CHECK(newest.replicator == before.replicator);
  auto state = task(id).state();
  CAF_CHECK_EQUAL(state, proto::WAITING);
  auto other = submit();
  CAF_CHECK_NOT_EQUAL(other, id);
}

CAF_TEST(the tree says what was started again and why) {
  fail();
  auto root = tree();
  auto seen = 0;
  for (auto& x : root.parts()) {
    auto is_child = x.name() != "state_replicator";
    CAF_CHECK_EQUAL(x.restarts(), is_child ? 1u : 0u);
    CAF_CHECK_EQUAL(x.state(), proto::TreePart::RUNNING);
    CAF_CHECK_EQUAL(!x.last_end().empty(), x.name() == "task_tracker");
    ++seen;
  }
  CAF_CHECK_EQUAL(seen, 7);
}

CAF_TEST(a lead that nobody has taken over is taken up behind a barrier) {
  CAF_REQUIRE(newest.leads);
  auto before = newest;
  self->send(shard, lead_change{before.term, 0, false});
  consume_messages();
  CAF_CHECK(!newest.leads);
  // The former children live on for a moment, and may still propose.
  self->send(shard, lead_change{before.term, 0, true});
  consume_messages();
  CAF_CHECK(!newest.leads);
  pass(1s);
  CAF_REQUIRE(newest.leads);
  CAF_CHECK_EQUAL(newest.term, before.term);
  CAF_CHECK(newest.tracker != before.tracker);
}

CAF_TEST(a former child that ends by itself takes nobody along) {
  auto former = newest.tracker;
  self->send(shard, lead_change{newest.term, 0, false});
  consume_messages();
  // Both are in the mailbox of the group, in this order.
  self->send(shard, atom::retire::value, uint64_t{1});
  caf::anon_send(caf::actor_cast<caf::actor>(shard),
                 caf::down_msg{former.address(), caf::sec::runtime_error});
  pass(1s);
  CAF_CHECK(!has_ended());
}

CAF_TEST(a group ends if former children do not) {
  self->send(shard, lead_change{newest.term, 0, false});
  consume_messages();
  // The time limit passes before the group learns that they ended.
  self->send(shard, atom::retire::value, uint64_t{1});
  self->send(shard, atom::overdue::value, uint64_t{1});
  pass(1s);
  CAF_CHECK(has_ended());
}

CAF_TEST(a group lives on when former children have ended) {
  self->send(shard, lead_change{newest.term, 0, false});
  pass(1min);
  CAF_CHECK(!has_ended());
}

CAF_TEST(a group whose children fail again and again ends) {
  for (auto i = 0; i < 5; ++i) {
    fail();
    CAF_CHECK(!has_ended());
  }
  fail();
  CAF_CHECK(has_ended());
}

CAF_TEST(a replica that fails a check rests and comes back with its data) {
  auto id = submit();
  self->send_exit(newest.replicator, failed_check("a planted bug"));
  pass(500ms);
  CAF_CHECK(!newest.leads);
  auto troubles = replicator_options.troubles->get();
  CAF_REQUIRE_EQUAL(troubles.size(), 1u);
  CAF_CHECK_EQUAL(troubles[0],
                  "its replica of shard-0 has stopped for 1s: a planted bug");
  pass(3s);
  CAF_CHECK(!has_ended());
  CAF_REQUIRE(newest.leads);
  CAF_CHECK(replicator_options.troubles->get().empty());
  auto state = task(id).state();
  CAF_CHECK_EQUAL(state, proto::WAITING);
  auto row = tree().parts(0);
  CAF_CHECK_EQUAL(row.restarts(), 1u);
  CAF_CHECK_EQUAL(row.last_end(), "a planted bug");
}

CAF_TEST(children that fail checks again and again do not end the group) {
  auto id = submit();
  for (auto i = 0; i < 20; ++i) {
    for (auto waited = 0; !newest.leads && waited < 70; ++waited)
      pass(1s);
    CAF_REQUIRE(newest.leads);
    self->send_exit(newest.tracker, failed_check("a planted bug"));
    pass(1s);
    CAF_REQUIRE(!has_ended());
  }
  pass(70s);
  auto stopped = tree().parts(0).restarts();
  CAF_CHECK_GREATER(stopped, 0u);
  auto state = task(id).state();
  CAF_CHECK_EQUAL(state, proto::WAITING);
}

CAF_TEST_FIXTURE_SCOPE_END()
