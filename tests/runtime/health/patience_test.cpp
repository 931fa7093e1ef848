// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/patience.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr auto away = silent_node_status::away;
constexpr auto crashed = silent_node_status::crashed;
constexpr auto written_off = silent_node_status::written_off;

struct fixture {
  /// Returns an entry of the node list whose state changed *ago* in the past.
  node_entry row(node_state state, std::chrono::milliseconds ago,
                 down_cause cause = down_cause::silent) const {
    return {{"w", 7}, state, cause, {}, {}, seen.wall_ms - ago.count()};
  }

  /// Returns the effective silence of node *x*, last heard *unheard* ago.
  silence weigh(std::chrono::milliseconds unheard, const node_entry& x) {
    seen.unheard = unheard;
    return effective_silence(seen, &x, limits);
  }

  patience_limits limits;
  /// What the leader has observed of the node's silence.
  observed_silence seen{7, 0ms, false, 1'800'000'000'000, 5'000'000};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(patience_tests, fixture)

CAF_TEST(the wait is a tenth of the work between the two limits) {
  CAF_CHECK(patience_for(-1s, away, true, limits) == 10s);
  CAF_CHECK(patience_for(1min, away, true, limits) == 10s);
  CAF_CHECK(patience_for(10min, away, true, limits) == 1min);
  CAF_CHECK(patience_for(72h, away, true, limits) == 30min);
}

CAF_TEST(while giving up gains nothing the wait is five minutes at least) {
  CAF_CHECK(patience_for(1s, away, false, limits) == 5min);
  CAF_CHECK(patience_for(100min, away, false, limits) == 10min);
  limits.most = 1min;
  CAF_CHECK(patience_for(1s, away, false, limits) == 1min);
}

CAF_TEST(a crashed node gets the tenth up to two minutes and no floor) {
  CAF_CHECK(patience_for(1s, crashed, false, limits) == 10s);
  CAF_CHECK(patience_for(10min, crashed, false, limits) == 1min);
  CAF_CHECK(patience_for(72h, crashed, true, limits) == 2min);
}

CAF_TEST(without patience the lease decides) {
  CAF_CHECK(patience_for(72h, written_off, false, limits) == 10s);
  limits.most = 0s;
  for (auto node : {away, crashed})
    CAF_CHECK(patience_for(72h, node, false, limits) == 10s);
}

CAF_TEST(silence does not count while the brake holds) {
  CAF_CHECK(weigh(20s, row(node_state::down, 17s)).length == 20s);
  CAF_CHECK(weigh(20s, row(node_state::healthy, 1h)).length == 3s);
  CAF_CHECK(weigh(40s, row(node_state::down, 7s)).length == 10s);
  // The node is listed as healthy, but this leader gets no reports from it.
  CAF_CHECK(weigh(5min, row(node_state::healthy, 1h)).length == 270s);
}

CAF_TEST(a new leader counts from when the node went down) {
  CAF_CHECK(weigh(11s, row(node_state::down, 4min)).length == 11s);
  seen.is_inherited = true;
  CAF_CHECK(weigh(11s, row(node_state::down, 4min)).length == 4min);
  // The wall clock was set back.
  CAF_CHECK(weigh(50s, row(node_state::down, -1h)).length == 20s);
}

CAF_TEST(the list of nodes says what became of a node) {
  CAF_CHECK(weigh(20s, row(node_state::down, 17s)).node == away);
  CAF_CHECK(weigh(20s, row(node_state::down, 17s, down_cause::refused)).node
            == crashed);
  CAF_CHECK(weigh(20s, row(node_state::left, 17s)).node == written_off);
  seen.incarnation = 6;
  CAF_CHECK(
    (weigh(20s, row(node_state::healthy, 1s)) == silence{20s, crashed}));
}

CAF_TEST(a drain ends the wait if it is overdue or came during the silence) {
  auto x = row(node_state::down, 17s);
  x.hold = node_hold{seen.wall_ms - 21'000, 0};
  CAF_CHECK(weigh(20s, x).node == away);
  x.hold->deadline_ms = seen.cluster_ms + 1;
  CAF_CHECK(weigh(20s, x).node == away);
  x.hold->deadline_ms = seen.cluster_ms;
  CAF_CHECK(weigh(20s, x).node == written_off);
  x.hold = node_hold{seen.wall_ms - 19'000, 0};
  CAF_CHECK(weigh(20s, x).node == written_off);
}

CAF_TEST(nobody waits for an unlisted node or a command that ends with it) {
  CAF_CHECK(effective_silence(seen, nullptr, limits).node == written_off);
  seen.has_list = false;
  CAF_CHECK(effective_silence(seen, nullptr, limits).node == away);
  seen.ends_with_node = true;
  CAF_CHECK(weigh(1s, row(node_state::healthy, 1h)).node == written_off);
}

CAF_TEST_FIXTURE_SCOPE_END()
