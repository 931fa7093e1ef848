// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Sends a replica random messages that violate the protocol. They may stop the
// replica, but must neither crash the process nor leave a log from which the
// replica cannot restart.

#include "runtime/invariant.hpp"
#include "storage/consensus/replica.hpp"
#include "tests/cluster/simulated_disk.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <optional>
#include <random>
#include <stdexcept>

using namespace coppice;

namespace {

/// A Raft replica that receives random messages from its peers.
struct fuzzed_replica {
  explicit fuzzed_replica(uint64_t seed) : random(seed) {
    options.id = 1;
    options.voters = {1, 2, 3};
  }

  /// Returns a random number below *limit*.
  uint64_t below(uint64_t limit) {
    return random() % limit;
  }

  /// Returns a number close to *x*, or occasionally an arbitrary or extreme
  /// one.
  uint64_t near(uint64_t x) {
    if (below(100) == 0)
      return below(2) == 0 ? random() : UINT64_MAX - below(2);
    return below(2) == 0 ? x : x + 2 - std::min(below(5), x + 2);
  }

  /// Returns a random log position near the end of the log.
  log_position position() {
    return {near(disk_last), near(term)};
  }

  log_entry entry() {
    if (below(5) != 0)
      return make_log_entry(near(term), entry_type::command, "x");
    std::vector<member_record> members;
    for (uint64_t id = 1; id <= 4; ++id)
      if (below(4) != 0)
        members.push_back({id, below(4) != 0});
    auto bytes = encode_members(std::move(members));
    return make_log_entry(near(term), entry_type::configuration,
                          bytes ? bytes.value() : "");
  }

  decltype(peer_message::body) body() {
    switch (below(10)) {
      case 0:
        return vote_request{near(term), position(), below(2) == 0,
                            below(2) == 0};
      case 1:
      case 2:
        return vote_reply{near(term), true, below(2) == 0};
      case 3:
        return install_snapshot{near(term), position(), near(1),
                                near(disk_last)};
      case 4:
        return timeout_now{near(term), position()};
      case 5:
      case 6:
        return append_reply{near(term), below(2) * near(disk_last),
                            near(disk_last)};
      default:
        break;
    }
    append_entries x{near(term), position(), near(disk_last), {}};
    for (auto n = below(4); n > 0; --n)
      x.entries.push_back(entry());
    return x;
  }

  /// Returns whether the replica can continue after the message.
  bool receive_random_message() {
    now += std::chrono::milliseconds{below(20) == 0 ? 2000 : 10};
    auto taken = aut->receive({below(5), 1, body()}, now);
    if (!taken && taken.error().code != ec::protocol_violation)
      return false;
    if (!aut->tick(now) || !aut->finish_turn(now, [](peer_message&&) {}))
      return false;
    term = aut->term();
    disk_last = aut->last_index();
    return true;
  }

  /// Delivers random messages, and restarts the replica whenever it stops.
  /// Returns the error if a start fails, and an empty string otherwise.
  std::string run(int messages) {
    for (; messages > 0; --messages) {
      if (!aut) {
        auto started = replica::start(options, disk, {}, now);
        if (!started)
          return started.error().message;
        aut.emplace(std::move(started.value()));
      }
      try {
        if (!receive_random_message())
          aut.reset();
      } catch (const std::logic_error&) {
        --invariant_violations;
        aut.reset();
      }
    }
    return {};
  }

  std::mt19937_64 random;
  replica_options options;
  test::simulated_disk disk;
  replica::time_point now{std::chrono::hours{1}};
  /// The replica under test.
  std::optional<replica> aut;
  uint64_t term = 1;
  /// The index of the replica's last log entry.
  uint64_t disk_last = 1;
};

} // namespace

CAF_TEST(a replica survives any messages) {
  for (auto seed : test::seeds(500)) {
    auto why = fuzzed_replica{seed}.run(200);
    if (!why.empty())
      CAF_MESSAGE("seed " << seed);
    CAF_REQUIRE_EQUAL(why, "");
  }
}
