// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/capacity.hpp"

#include <caf/test/dsl.hpp>

#include <string>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr load_timing queued{.elapsed = 3s, .queued_ms = 900, .leased_ms = 10};

struct fixture {
  proto::Node& add_worker(uint32_t slots) {
    auto& x = *nodes.add_nodes();
    x.set_connected(true);
    x.set_slots(slots);
    x.add_kinds("noop");
    x.add_kinds("exec");
    x.mutable_resources()->set_processors(4);
    return x;
  }

  std::string limit(const std::string& kind, load_timing times = queued) const {
    return throughput_limit(find_capacity(nodes, caps, kind).value(), times);
  }

  proto::NodesReply nodes;
  proto::ProductLimits caps;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(bench_capacity_tests, fixture)

CAF_TEST(there is no capacity if a task could never start) {
  add_worker(4).set_connected(false);
  add_worker(4).set_drained_ms(1);
  add_worker(4).set_quarantined(true);
  add_worker(4).clear_kinds();
  CAF_CHECK(!find_capacity(nodes, caps, "exec"));
  add_worker(3);
  CAF_CHECK(find_capacity(nodes, caps, "exec").value().slots == 3);
  caps.set_max_slots(0);
  CAF_CHECK(!find_capacity(nodes, caps, "exec"));
}

CAF_TEST(only a healthy worker is expected to connect) {
  auto& x = add_worker(4);
  x.set_worker(true);
  x.set_state("healthy");
  CAF_CHECK(!are_workers_connecting(nodes));
  x.set_connected(false);
  CAF_CHECK(are_workers_connecting(nodes));
  x.set_state("down");
  CAF_CHECK(!are_workers_connecting(nodes));
}

CAF_TEST(few slots are the limit only if tasks waited for them) {
  add_worker(4);
  CAF_CHECK(limit("noop").starts_with("4 free slots"));
  CAF_CHECK(limit("exec").starts_with("4 free slots"));
  CAF_CHECK(limit("noop", {.elapsed = 3s, .leased_ms = 10}).empty());
}

CAF_TEST(with many slots the limit is elsewhere) {
  add_worker(500);
  add_worker(500); // On the same host.
  CAF_CHECK(limit("noop").empty());
  CAF_CHECK(limit("exec").ends_with(" 4 processors"));
  CAF_CHECK(limit("noop", {3s, 2s}).starts_with("round trips"));
}

CAF_TEST(the tightest of other work and caps is named) {
  auto& worker = add_worker(16);
  worker.set_leased(1);
  worker.mutable_resources()->set_promised_slots(10);
  CAF_CHECK(limit("exec") == "other tasks, which held 10 of 16 slots");
  caps.set_max_slots(2);
  CAF_CHECK(limit("exec").ends_with("2 slots (--max-slots)"));
  caps.set_max_waiting(1);
  CAF_CHECK(limit("exec").ends_with("1 unfinished task (--max-waiting)"));
}

CAF_TEST_FIXTURE_SCOPE_END()
