// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/node_cache.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/health/node_list.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  /// Adds or updates a node. The first letter of its name is its fleet, except
  /// that m means a manager and w a worker outside any fleet.
  void put(const std::string& node, node_state state = node_state::healthy) {
    proto::NodeCard card;
    card.set_manager(node[0] == 'm');
    card.set_fleet(node[0] < 'm' ? node.substr(0, 1) : "");
    ++counter;
    aut->put({{node, counter},
              state,
              down_cause::none,
              state == node_state::forgotten ? "" : card.SerializeAsString(),
              {1, counter}},
             now);
  }

  /// Numbers the incarnations and list versions.
  uint64_t counter = 0;
  node_list::time_point now{1'000h};
  /// The object under test.
  std::optional<node_list> aut{std::in_place,
                               node_table{"blue", {}, {1, 0}, {}},
                               health_limits{3s}, brake_limits{}, now};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(fleet_lists_tests, fixture)

CAF_TEST(each fleet comes to know itself and the managers through any losses) {
  std::minstd_rand random{1};
  std::map<std::string, node_cache> caches;
  for (std::string fleet : {"a", "b", "c"}) {
    put(fleet + "-stays");
    caches.try_emplace(fleet, "blue", cache_limits{});
  }
  for (auto step = 0; step < 2'000; ++step) {
    auto node = std::string(1, "abcmw"[random() % 5]) + '-'
                + std::to_string(random() % 4);
    put(node, aut->table().find(node) && random() % 2 ? node_state::forgotten
                                                      : node_state::healthy);
    for (auto& [fleet, changes] : aut->take_news()) {
      CAF_REQUIRE(fleet.empty() || fleet[0] == node[0] || node[0] == 'm'
                  || step == 0);
      if (!fleet.empty() && random() % 3 > 0)
        caches.at(fleet).apply(changes);
    }
    if (random() % 50 == 0)
      aut.emplace(aut->table().only([](auto&) { return true; }),
                  health_limits{3s}, brake_limits{}, now);
    auto& polling_cache = *std::next(caches.begin(), step % 3);
    polling_cache.second.apply(aut->table(polling_cache.first + "-stays")
                                 .since(polling_cache.second.version()));
    auto wanted = aut->table().rows();
    std::erase_if(wanted, [&](auto& x) {
      return x.start.node[0] != 'm'
             && x.start.node[0] != polling_cache.first[0];
    });
    CAF_REQUIRE(
      std::ranges::is_permutation(wanted, polling_cache.second.rows()));
  }
}

CAF_TEST(a fleet that falls silent brakes for nobody else) {
  for (auto* node : {"a-1", "a-2", "a-3", "b-1", "w-1"})
    put(node);
  std::set<std::string> down;
  for (auto end = now + 10s; (now += 100ms) < end;)
    for (auto& x : aut->tick(now))
      down.insert(x.node);
  CAF_CHECK((down == std::set<std::string>{"b-1", "w-1"}));
  CAF_CHECK(aut->book("a-1").brake().engaged()
            && !aut->book().brake().engaged());
}

CAF_TEST(nodes of fleets are written off at once and others after an hour) {
  for (auto* node : {"a-1", "w-1"})
    put(node, node_state::left);
  CAF_CHECK(aut->gone_since(now) == std::vector<std::string>{"a-1"});
  CAF_CHECK(aut->gone_since(now - 1s).empty());
  auto is_off = [this](const char* node, int64_t ms) {
    auto& row = *aut->table().find(node);
    return is_written_off(row, decode_card(row.card), ms);
  };
  CAF_CHECK(is_off("a-1", 0) && !is_off("w-1", 3'599'000)
            && is_off("w-1", 3'600'000));
  put("a-1");
  CAF_CHECK(aut->gone_since(now).empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
