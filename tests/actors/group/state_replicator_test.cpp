// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/state_replicator.hpp"

#include "storage/old_formats.hpp"
#include "tests/actors/manager_fixture.hpp"
#include "tests/support/log_counter.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

struct fixture : manager_fixture {
  static proto::Command submit_command(size_t bytes = 10) {
    auto spec = noop();
    spec.set_data(std::string(bytes, 'x'));
    proto::Command x;
    auto& item = *x.mutable_submit()->add_items();
    item.set_product("p");
    item.set_product_number(1);
    item.set_binding(1);
    item.set_newest_binding(1);
    item.set_kind("noop");
    item.set_spec(spec.SerializeAsString());
    return x;
  }

  static proto::Command register_command() {
    proto::Command x;
    x.mutable_register_()->set_node("n1");
    x.mutable_register_()->set_incarnation(1);
    return x;
  }

  answer_ptr<proto::Outcome> propose(const proto::Command& x) {
    return request<proto::Outcome>(replicator, x);
  }

  /// Proposes all of *xs* before the replicator has its turn.
  std::vector<answer_ptr<proto::Outcome>>
  propose_together(const std::vector<proto::Command>& xs) {
    std::vector<answer_ptr<proto::Outcome>> answers;
    auto ask_all = [&, to = replicator](caf::event_based_actor* client, int) {
      for (auto& x : xs) {
        auto out = answers.emplace_back(new answer<proto::Outcome>);
        client->request(to, caf::infinite, x)
          .then([out](proto::Outcome& y) { out->value = std::move(y); },
                [out](caf::error&) { out->failed = true; });
      }
    };
    sys.spawn(ask_all, 0);
    consume_messages();
    return answers;
  }

  uint32_t stored_format() const {
    return unwrap(store->read(
      [](const table_view& view, uint64_t) { return get_format(view); }));
  }

  /// Records the format of the tables each time that the replicator becomes
  /// ready.
  std::shared_ptr<std::vector<uint32_t>> formats_when_ready() {
    auto out = std::make_shared<std::vector<uint32_t>>();
    auto listen = [this, out](caf::event_based_actor*, int) -> caf::behavior {
      return {[](const group_roster&) {},
              [this, out](const lead_change& x) {
                if (x.ready)
                  out->push_back(stored_format());
              }};
    };
    self->send(replicator,
               caf::actor_cast<lead_listener>(sys.spawn(listen, 0)));
    consume_messages();
    return out;
  }

  /// Starts the first of three founders, which leads, and the second.
  void start_without_third() {
    replicator_options.raft.voters = {1, 2, 3};
    start_log();
    auto second = replicator_options;
    second.raft.id = 2;
    second.raft.election_timeout = 1h;
    cluster_store = unwrap(tables::open(folder.path() / "2", tables_setup()));
    cluster = sys.spawn(state_replicator, second, cluster_disk, cluster_store);
    auto link = [this](auto& from, uint64_t member, auto& to) {
      self->send(from, peer_link_state{member, caf::actor_cast<peer_actor>(to),
                                       tables_format});
    };
    link(replicator, 2, cluster);
    link(cluster, 1, replicator);
  }

  /// Records a shard before the first raise, as the tables of an old cluster
  /// have one.
  void record_shard() {
    proto::Command x;
    x.mutable_shard()->add_founders(1);
    CAF_REQUIRE_EQUAL(code(propose(x)), 0u);
    CAF_REQUIRE_EQUAL(stored_format(), format);
  }

  group_time time() const {
    return unwrap(store->read(
      [](const table_view& view, uint64_t) { return get_time(view); }));
  }

  static uint64_t sequence(const answer_ptr<proto::Outcome>& x) {
    return need(x).submit().items(0).id().sequence();
  }

  static uint32_t code(const answer_ptr<proto::Outcome>& x) {
    return need(x).error().code();
  }

  static uint32_t number(ec x) {
    return static_cast<uint32_t>(x);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_replicator_tests, fixture)

CAF_TEST(a group of one leads at once and needs no entry to prove it) {
  start_log();
  auto entries = disk->last_index();
  auto proved = request<proto::Outcome>(replicator, atom::barrier::value);
  CAF_CHECK_EQUAL(code(proved), 0u);
  CAF_CHECK_EQUAL(disk->last_index(), entries);
}

CAF_TEST(an answered command is in the log and in the tables) {
  start_log();
  auto before = disk->writes();
  CAF_CHECK_EQUAL(sequence(propose(submit_command())), 1u);
  CAF_CHECK_EQUAL(disk->writes(), before + 1);
  CAF_CHECK_EQUAL(store->applied(), disk->last_index());
  auto row = unwrap(store->read([](const table_view& view, uint64_t) {
    return get_task(view, {1, 1, 1});
  }));
  CAF_CHECK(row.has_value());
}

CAF_TEST(state time goes on as the monotonic clock does) {
  start_log();
  propose(submit_command());
  auto before = time();
  pass(10min);
  propose(submit_command());
  auto after = time();
  CAF_CHECK(after.state_ms - before.state_ms >= 600'000);
  CAF_CHECK(after.state_ms - before.state_ms < 602'000);
  // The wall clock of this test did not advance.
  CAF_CHECK(after.date_ms - before.date_ms < 60'000);
  // It also advances without commands.
  pass(10min);
  CAF_CHECK(time().state_ms - after.state_ms > 500'000);
}

CAF_TEST(state time is never behind the tables) {
  start_log();
  auto ahead = time().state_ms + 5'000'000;
  store->clock().set(ahead, sched.clock().now());
  propose(submit_command());
  store->clock().set(0, sched.clock().now());
  propose(submit_command());
  pass(10min);
  propose(submit_command());
  CAF_CHECK(time().state_ms >= ahead + 600'000);
}

CAF_TEST(a new cluster begins with the newest format and at the current date) {
  format = first_tables_format;
  replicator_options.group = cluster_group;
  replicator_options.shards = 1;
  replicator_options.upgrade_after = 1h;
  start_log();
  auto formats = formats_when_ready();
  pass(1s);
  CAF_CHECK_EQUAL(*formats, std::vector{tables_format});
  CAF_CHECK(std::abs(time().state_ms - wall_clock_ms()) < 60'000);
}

CAF_TEST(an old cluster gets the oldest served format at once and then waits) {
  format = fleets_format;
  replicator_options.group = cluster_group;
  replicator_options.upgrade_after = 10s;
  start_log();
  record_shard();
  auto formats = formats_when_ready();
  pass(1s);
  CAF_CHECK_EQUAL(*formats, std::vector{oldest_served_format});
  pass(8s);
  CAF_CHECK_EQUAL(stored_format(), oldest_served_format);
  pass(3s);
  CAF_CHECK_EQUAL(stored_format(), tables_format);
}

CAF_TEST(an absent member delays only the formats after the oldest served) {
  format = first_tables_format;
  replicator_options.group = cluster_group;
  start_without_third();
  auto formats = formats_when_ready();
  pass(5s);
  record_shard();
  pass(1s);
  CAF_CHECK_EQUAL(*formats, std::vector{oldest_served_format});
  pass(20s);
  CAF_CHECK_EQUAL(stored_format(), oldest_served_format);
}

CAF_TEST(a new shard is ready only when it has the format of its cluster) {
  format = first_tables_format;
  start_log();
  auto formats = formats_when_ready();
  pass(1s);
  CAF_CHECK_EQUAL(*formats, std::vector{tables_format});
}

CAF_TEST(an old shard does not wait for its cluster and stays ready later) {
  format = replicator_options.format = fleets_format;
  start_log();
  auto formats = formats_when_ready();
  pass(1s);
  CAF_CHECK_EQUAL(stored_format(), oldest_served_format);
  self->send(replicator, cluster_facts{{}, 1, tables_format});
  pass(1s);
  CAF_CHECK_EQUAL(stored_format(), tables_format);
  CAF_CHECK_EQUAL(*formats, std::vector{oldest_served_format});
}

CAF_TEST(a leader that cannot write its raise is not ready) {
  format = kept_changes_format;
  start_log();
  disk->broken = true;
  auto formats = formats_when_ready();
  pass(2s);
  CAF_CHECK(formats->empty());
  disk->broken = false;
  pass(1s);
  CAF_CHECK_EQUAL(*formats, std::vector{tables_format});
}

CAF_TEST(a new cluster makes its shards once its format is known or overdue) {
  format = first_tables_format;
  replicator_options.group = cluster_group;
  replicator_options.shards = 1;
  replicator_options.newest_format = [] { return 0; };
  start_log();
  auto formats = formats_when_ready();
  auto count_shards = [this] {
    return unwrap(store->read([](const table_view& view, uint64_t) {
      return get_shards(view).size();
    }));
  };
  pass(9s);
  CAF_CHECK(formats->empty());
  CAF_CHECK_EQUAL(count_shards(), 0u);
  pass(2s);
  CAF_CHECK_EQUAL(*formats, std::vector{oldest_served_format});
  CAF_CHECK_EQUAL(count_shards(), 1u);
}

CAF_TEST(a new cluster gets its format although a founder stays away) {
  format = first_tables_format;
  replicator_options.group = cluster_group;
  replicator_options.shards = 1;
  start_without_third();
  auto formats = formats_when_ready();
  pass(9s);
  CAF_CHECK(formats->empty());
  pass(2s);
  CAF_CHECK_EQUAL(*formats, std::vector{tables_format});
}

CAF_TEST(text that is not UTF - 8 stops nobody) {
  start_log();
  auto x = register_command();
  x.mutable_register_()->add_labels("Caf\xE9");
  CAF_CHECK_EQUAL(code(propose(x)), 0u);
  auto entries = disk->read(disk->last_index(), disk->last_index() + 1, 1);
  proto::Entry entry;
  CAF_CHECK(entry.ParseFromString(std::string{entries.value()[0].bytes()}));
}

CAF_TEST(commands that wait together share one write) {
  start_log();
  auto before = disk->writes();
  auto entries = disk->last_index();
  auto answers
    = propose_together(std::vector<proto::Command>(50, submit_command()));
  for (uint64_t i = 0; i < answers.size(); ++i)
    CAF_CHECK_EQUAL(sequence(answers[i]), i + 1);
  CAF_CHECK_EQUAL(disk->writes(), before + 1);
  CAF_CHECK_EQUAL(disk->last_index(), entries + 1);
}

CAF_TEST(what is too much for one entry makes several in one write) {
  start_log();
  auto before = disk->writes();
  auto entries = disk->last_index();
  auto answers = propose_together(
    std::vector<proto::Command>(6, submit_command(size_t{80} << 10)));
  for (uint64_t i = 0; i < answers.size(); ++i)
    CAF_CHECK_EQUAL(sequence(answers[i]), i + 1);
  CAF_CHECK_EQUAL(disk->writes(), before + 1);
  CAF_CHECK_EQUAL(disk->last_index(), entries + 3);
}

CAF_TEST(while the log cannot be written nothing is answered) {
  start_log();
  disk->broken = true;
  auto first = propose(submit_command());
  pass(200ms);
  auto second = propose(submit_command());
  pass(1s);
  CAF_CHECK(!first->value && !first->failed);
  CAF_CHECK(!second->value && !second->failed);
  disk->broken = false;
  pass(200ms);
  CAF_CHECK_EQUAL(sequence(first), 1u);
  CAF_CHECK_EQUAL(sequence(second), 2u);
  CAF_CHECK_EQUAL(disk->violation(), std::string{});
}

CAF_TEST(more than may wait for the disk is refused) {
  replicator_options.max_waiting_bytes = 250;
  start_log();
  auto answers
    = propose_together(std::vector<proto::Command>(10, submit_command(80)));
  CAF_CHECK_EQUAL(sequence(answers[0]), 1u);
  CAF_CHECK_EQUAL(code(answers[9]), number(ec::overloaded));
  // That was temporary.
  CAF_CHECK_EQUAL(code(propose(submit_command(80))), 0u);
}

CAF_TEST(while the log cannot be written what waits stays bounded) {
  replicator_options.max_waiting_bytes = 250;
  start_log();
  disk->broken = true;
  std::vector<answer_ptr<proto::Outcome>> answers;
  for (auto i = 0; i < 10; ++i) {
    answers.push_back(propose(submit_command(80)));
    pass(100ms);
  }
  CAF_CHECK(!answers[0]->value);
  CAF_CHECK_EQUAL(code(answers[9]), number(ec::overloaded));
  disk->broken = false;
  pass(200ms);
  CAF_CHECK_EQUAL(sequence(answers[0]), 1u);
  CAF_CHECK_EQUAL(sequence(answers[1]), 2u);
}

CAF_TEST(a command that no entry can hold is refused) {
  replicator_options.raft.max_entry_bytes = 1'000;
  start_log();
  auto refused = code(propose(submit_command(1'000)));
  CAF_CHECK_EQUAL(refused, number(ec::invalid_argument));
  CAF_CHECK_EQUAL(code(propose(submit_command(100))), 0u);
}

CAF_TEST(a full disk refuses only what adds to the data) {
  replicator_options.reserve_bytes = uint64_t{1} << 62;
  start_log();
  pass(1100ms);
  CAF_CHECK_EQUAL(code(propose(submit_command())), number(ec::storage_failure));
  proto::Command chunk;
  chunk.mutable_checkpoint()->set_data("x");
  CAF_CHECK_EQUAL(code(propose(chunk)), number(ec::storage_failure));
  CAF_CHECK_EQUAL(code(propose(register_command())), 0u);
}

CAF_TEST(after a kill the log makes the same tables again) {
  start_log();
  propose(register_command());
  for (auto i = 0; i < 20; ++i)
    propose(submit_command());
  auto before = dump(*store);
  auto applied = store->applied();
  CAF_REQUIRE(store->durable_index() < applied);
  stop();
  start_log();
  CAF_CHECK(dump(*store) == before);
  CAF_CHECK(store->applied() >= applied);
  CAF_CHECK_EQUAL(sequence(propose(submit_command())), 21u);
}

CAF_TEST(a replicator that is asked to end flushes its tables) {
  start_log();
  propose(submit_command());
  auto kept = store;
  self->send_exit(replicator, caf::exit_reason::user_shutdown);
  consume_messages();
  CAF_CHECK_EQUAL(kept->durable_index(), kept->applied());
}

CAF_TEST(a copy of the tables that the disk refuses has a pause after it) {
  // As on a full disk, no file can be created.
  replicator_options.dir = folder.path() / "nowhere";
  start_log();
  log_counter refusals{"could not copy its tables"};
  peer_link_state link{2, caf::actor_cast<peer_actor>(replicator)};
  self->send(replicator, link);
  proto::PeerMessage wanted;
  wanted.set_from(2);
  wanted.set_to(1);
  wanted.mutable_tables_wanted();
  auto ask = [&] {
    self->send(replicator, wanted);
    consume_messages();
  };
  ask();
  for (auto i = 0; i < 24; ++i) { // As often as a member that is behind asks.
    pass(200ms);
    ask();
  }
  CAF_CHECK_EQUAL(refusals.count(), 1);
  pass(400ms);
  ask();
  CAF_CHECK_EQUAL(refusals.count(), 2);
}

CAF_TEST(the log is trimmed behind what the tables have on disk) {
  replicator_options.trim_step = 10;
  replicator_options.raft.trailing_entries = 5;
  start_log();
  for (auto i = 0; i < 30; ++i)
    propose(submit_command());
  CAF_CHECK_EQUAL(disk->first_index(), 1u);
  pass(500ms);
  CAF_CHECK(disk->first_index() > 20);
  auto before = dump(*store);
  stop();
  start_log();
  CAF_CHECK(dump(*store) == before);
  CAF_CHECK_EQUAL(disk->violation(), std::string{});
}

CAF_TEST_FIXTURE_SCOPE_END()
