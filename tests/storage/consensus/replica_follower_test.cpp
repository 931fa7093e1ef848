// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/replica.hpp"
#include "tests/cluster/simulated_disk.hpp"

#include <caf/test/unit_test.hpp>

#include <optional>
#include <set>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr size_t many_bytes = size_t{1} << 30;

using ids = std::vector<uint64_t>;

/// Member 1 of three. The test plays the others.
struct fixture {
  fixture() {
    options.id = 1;
    options.voters = {1, 2, 3};
    start({});
  }

  void start(log_position applied) {
    aut.reset();
    auto x = replica::start(options, disk, {applied, {}}, now);
    CAF_REQUIRE(x);
    aut.emplace(std::move(x.value()));
  }

  turn finish() {
    sent.clear();
    auto x = aut->finish_turn(
      now, [this](peer_message&& y) { sent.push_back(std::move(y)); });
    CAF_REQUIRE(x);
    return x.value();
  }

  /// Delivers entries as the leader *from* would.
  void append(uint64_t from, append_entries x) {
    CAF_REQUIRE(aut->receive({from, 1, std::move(x)}, now));
  }

  /// Returns the only message of the last turn, which must be a *T*.
  template <class T>
  T reply() {
    CAF_REQUIRE_EQUAL(sent.size(), 1u);
    auto* x = std::get_if<T>(&sent[0].body);
    CAF_REQUIRE(x != nullptr);
    return *x;
  }

  /// Returns the members that it asks for votes after an election timeout.
  std::set<uint64_t> asked_for_votes() {
    now += 2 * options.election_timeout;
    CAF_REQUIRE(aut->tick(now));
    finish();
    std::set<uint64_t> result;
    for (auto& x : sent)
      if (std::holds_alternative<vote_request>(x.body))
        result.insert(x.to);
    return result;
  }

  std::string apply() {
    std::string result;
    for (;;) {
      auto xs = aut->next_committed(many_bytes);
      CAF_REQUIRE(xs);
      if (xs.value().empty())
        return result;
      for (auto& x : xs.value()) {
        if (x.entry.type == entry_type::command)
          result += x.entry.bytes();
        aut->applied(x.index);
      }
    }
  }

  ids voter_ids() {
    ids result;
    auto members = aut->members().value();
    for (auto& x : members)
      result.push_back(x.id);
    return result;
  }

  static log_entry op(uint64_t term, std::string text) {
    return make_log_entry(term, entry_type::command, std::move(text));
  }

  static log_entry voters(uint64_t term, const ids& who) {
    std::vector<member_record> xs;
    for (auto id : who)
      xs.push_back({id, true});
    return make_log_entry(term, entry_type::configuration,
                          encode_members(std::move(xs)).value());
  }

  replica_options options;
  test::simulated_disk disk;
  replica::time_point now{std::chrono::hours{1}};
  std::optional<replica> aut;
  std::vector<peer_message> sent;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replica_follower_tests, fixture)

CAF_TEST(a follower acknowledges what is on its disk and names its leader) {
  append(2, {2, {1, 1}, 0, {op(2, "a"), op(2, "b")}});
  auto x = finish();
  CAF_CHECK_EQUAL(x.leader, 2u);
  CAF_CHECK_EQUAL(x.term, 2u);
  CAF_CHECK_EQUAL(reply<append_reply>().last_index, 3u);
  CAF_CHECK_EQUAL(disk.last_index(), 3u);
  auto y = aut->propose("x");
  CAF_REQUIRE(!y);
  CAF_CHECK_EQUAL(y.error().message, "member 2 leads");
}

CAF_TEST(a follower applies what the leader says is committed) {
  append(2, {2, {1, 1}, 2, {op(2, "a"), op(2, "b")}});
  CAF_CHECK_EQUAL(apply(), ""); // They are not on its own disk yet.
  finish();
  apply();
  append(2, {2, {3, 2}, 3, {}});
  finish();
  CAF_CHECK_EQUAL(apply(), "b");
}

CAF_TEST(a late message of an earlier term is refused with a true position) {
  append(2, {3, {1, 1}, 1, {op(3, "a")}});
  finish();
  append(2, {2, {0, 0}, 0, {voters(1, {1, 2, 3}), op(2, "b")}});
  finish();
  auto x = reply<append_reply>();
  CAF_CHECK_EQUAL(x.term, 3u);
  CAF_CHECK(x.rejected > 0);
  CAF_CHECK_EQUAL(x.last_index, 2u);
}

CAF_TEST(a change of members that is committed outlives a newer one) {
  // Member 3 leaves.
  append(2, {2, {1, 1}, 1, {voters(2, {1, 2})}});
  finish();
  // Member 4 joins, and with that arrives the news that 3 has left ...
  append(2, {2, {2, 2}, 2, {voters(2, {1, 2, 4})}});
  finish();
  // ... but the next leader knows nothing of 4.
  append(2, {3, {2, 2}, 2, {op(3, "a")}});
  finish();
  CAF_CHECK_EQUAL(voter_ids(), (ids{1, 2}));
  CAF_CHECK_EQUAL(asked_for_votes(), std::set<uint64_t>{2});
}

CAF_TEST(a late message does not take back a commit) {
  append(2, {2, {1, 1}, 3, {op(2, "a"), op(2, "b")}});
  finish();
  append(2, {2, {1, 1}, 4, {op(2, "a")}});
  CAF_CHECK_EQUAL(finish().commit_index, 3u);
}

CAF_TEST(the entries of a new leader replace those of the old one) {
  append(2, {2, {1, 1}, 0, {op(2, "a"), op(2, "b"), op(2, "c")}});
  finish();
  append(3, {3, {2, 2}, 0, {op(3, "B")}});
  CAF_CHECK_EQUAL(finish().leader, 3u);
  CAF_CHECK_EQUAL(reply<append_reply>().last_index, 3u);
  CAF_CHECK_EQUAL(disk.last_index(), 3u);
  CAF_CHECK_EQUAL(disk.at(3).bytes(), "B");
}

CAF_TEST(two leaders in one turn leave one write) {
  auto before = disk.writes();
  append(2, {2, {1, 1}, 0, {op(2, "a"), op(2, "b"), op(2, "c")}});
  append(3, {3, {2, 2}, 0, {op(3, "B")}});
  finish();
  CAF_CHECK_EQUAL(disk.writes(), before + 1);
  CAF_CHECK_EQUAL(disk.last_index(), 3u);
  CAF_CHECK_EQUAL(disk.at(2).bytes(), "a");
  CAF_CHECK_EQUAL(disk.at(3).bytes(), "B");
}

CAF_TEST(a configuration amid other entries is undone with them) {
  append(2, {2, {1, 1}, 0, {op(2, "a"), voters(2, {1, 2, 3, 4}), op(2, "b")}});
  finish();
  CAF_CHECK(voter_ids() == (ids{1, 2, 3, 4}));
  append(3, {3, {2, 2}, 0, {op(3, "A")}});
  finish();
  CAF_CHECK(voter_ids() == (ids{1, 2, 3}));
  CAF_CHECK(asked_for_votes() == (std::set<uint64_t>{2, 3}));
}

CAF_TEST(a committed configuration amid other entries stays) {
  append(2, {2, {1, 1}, 3, {op(2, "a"), voters(2, {1, 2, 3, 4}), op(2, "b")}});
  finish();
  append(3, {3, {3, 2}, 0, {op(3, "B")}});
  finish();
  CAF_CHECK(voter_ids() == (ids{1, 2, 3, 4}));
  CAF_CHECK(asked_for_votes() == (std::set<uint64_t>{2, 3, 4}));
  start({3, 2});
  CAF_CHECK(asked_for_votes() == (std::set<uint64_t>{2, 3, 4}));
}

CAF_TEST(a member is alone if the newest configuration says so) {
  CAF_CHECK(!aut->alone());
  append(2, {2, {1, 1}, 0, {op(2, "a"), voters(2, {1})}});
  CAF_CHECK(aut->alone());
  // The change is undone with its entry, and another one takes its place.
  append(3, {3, {2, 2}, 0, {voters(3, {2})}});
  CAF_CHECK(!aut->alone());
  finish();
  start({});
  CAF_CHECK(!aut->alone());
}

CAF_TEST(a trimmed follower takes entries that begin before its log) {
  options.trailing_entries = 0;
  start({});
  append(2, {2, {1, 1}, 3, {op(2, "a"), op(2, "b")}});
  finish();
  apply();
  CAF_REQUIRE(aut->trim(3, now));
  finish();
  CAF_CHECK_EQUAL(disk.first_index(), 4u);
  auto all
    = std::vector{voters(1, {1, 2, 3}), op(2, "a"), op(2, "b"), op(2, "c")};
  append(2, {2, {0, 0}, 3, all});
  finish();
  CAF_CHECK_EQUAL(reply<append_reply>().last_index, 4u);
  CAF_CHECK_EQUAL(disk.at(4).bytes(), "c");
  append(2, {2, {1, 1}, 3, {}});
  finish();
  CAF_CHECK_EQUAL(reply<append_reply>().rejected, 0u);
}

CAF_TEST(a candidate that is refused a pre - vote learns of a newer term) {
  append(2, {5, {1, 1}, 1, {}});
  asked_for_votes(); // It has lost its leader.
  CAF_REQUIRE(aut->receive({3, 1, vote_request{3, {1, 1}, true}}, now));
  finish();
  auto x = reply<vote_reply>();
  CAF_CHECK(!x.granted);
  CAF_CHECK_EQUAL(x.term, 5u);
}

CAF_TEST(an offered snapshot is needed if the leader lacks what follows) {
  append(2, {2, {1, 1}, 3, {op(2, "a"), op(2, "b"), op(2, "c")}});
  finish();
  auto offer = [this](log_position last, uint64_t first) {
    auto body = install_snapshot{2, last, 1, first};
    CAF_REQUIRE(aut->receive({2, 1, body}, now));
    auto x = finish();
    // Entries after the commit may be from another leader.
    CAF_CHECK_EQUAL(reply<append_reply>().last_index, 3u);
    CAF_CHECK_EQUAL(reply<append_reply>().rejected, 0u);
    return x.missing_snapshot;
  };
  CAF_CHECK(!offer({3, 2}, 4)); // It has exactly what the leader dropped.
  CAF_CHECK(!offer({9, 2}, 3));
  auto missing = offer({9, 2}, 4);
  CAF_REQUIRE(missing);
  CAF_CHECK_EQUAL(missing->leader, 2u);
  CAF_CHECK_EQUAL(missing->last.index, 9u);
  CAF_CHECK(!finish().missing_snapshot);
}

CAF_TEST(an offer of another term is ignored) {
  append(2, {2, {1, 1}, 1, {}});
  finish();
  for (auto term : {1u, 3u}) {
    CAF_REQUIRE(
      aut->receive({3, 1, install_snapshot{term, {9, term}, 1, 5}}, now));
    CAF_CHECK(!finish().missing_snapshot);
    CAF_CHECK(sent.empty());
  }
}

CAF_TEST(a restarted follower applies nothing twice and waits for a commit) {
  append(2, {2, {1, 1}, 3, {op(2, "a"), op(2, "b"), op(2, "c")}});
  finish();
  apply();
  start({2, 2});
  finish();
  CAF_CHECK_EQUAL(apply(), "");
  append(2, {2, {4, 2}, 4, {}});
  finish();
  CAF_CHECK_EQUAL(apply(), "bc");
}

CAF_TEST(entries that no leader can have are refused before the engine) {
  auto is_refused = [this](std::vector<log_entry> xs) {
    auto done
      = aut->receive({2, 1, append_entries{5, {1, 1}, 1, std::move(xs)}}, now);
    return !done && done.error().code == ec::protocol_violation;
  };
  CAF_CHECK(is_refused({op(3, "a"), op(2, "b"), op(4, "c")}));
  CAF_CHECK(is_refused({op(6, "a"), op(5, "b")}));
  std::string whole{voters(5, {1, 2, 3}).bytes()};
  // Up to seven bytes are padding.
  for (size_t size = 0; size + 7 < whole.size(); ++size)
    CAF_CHECK(is_refused(
      {make_log_entry(5, entry_type::configuration, whole.substr(0, size))}));
  CAF_CHECK(!is_refused({op(2, "a"), op(5, "b"), voters(5, {1, 2, 3})}));
}

CAF_TEST(a member that lacks what it has confirmed has lost data) {
  append(2, {2, {1, 1}, 0, {}, 1});
  append(3, {1, {1, 1}, 0, {}, 5}); // A later leader may have cut that.
  CAF_CHECK(!aut->has_lost_entries());
  CAF_CHECK(!aut->receive({2, 1, append_entries{2, {5, 2}, 0, {}, 5}}, now));
  CAF_CHECK(aut->has_lost_entries());
}

CAF_TEST(a member without tables keeps its log and its vote) {
  aut->lose_tables();
  append(2, {2, {1, 1}, 2, {make_log_entry(2, entry_type::command, "x")}});
  finish();
  CAF_CHECK_EQUAL(reply<append_reply>().last_index, 2u);
  CAF_CHECK_EQUAL(apply(), "");
  CAF_CHECK(asked_for_votes() == (std::set<uint64_t>{2, 3}));
}

CAF_TEST(a leader repeats a large entry only after a rejection) {
  asked_for_votes();
  auto term = aut->term() + 1;
  for (auto is_pre_vote : {true, false})
    CAF_REQUIRE(aut->receive({2, 1, vote_reply{term, true, is_pre_vote}}, now));
  auto at = aut->propose(std::string(100'000, 'x'));
  CAF_REQUIRE(at);
  auto copies = 0;
  auto overtakers = 0;
  auto pass_a_second = [&] {
    for (auto i = 0; i < 20; ++i, now += options.heartbeat) {
      CAF_REQUIRE(aut->receive({3, 1, append_reply{term, 0, 1}}, now)
                  && aut->tick(now));
      finish();
      for (auto& x : sent)
        if (auto* y = std::get_if<append_entries>(&x.body); y && x.to == 2) {
          copies += !y->entries.empty() && !y->entries.back().bytes().empty()
                      ? 1
                      : 0;
          overtakers += y->previous.index == y->confirmed ? 1 : 0;
        }
    }
  };
  pass_a_second();
  CAF_CHECK_EQUAL(copies, 1);
  CAF_CHECK_GREATER(overtakers, 15);
  CAF_REQUIRE(
    aut->receive({2, 1, append_reply{term, at.value().index, 1}}, now));
  pass_a_second();
  CAF_CHECK_EQUAL(copies, 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
