// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/share_report.hpp"

#include "runtime/share/backlog_watch.hpp"
#include "runtime/share/owner.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Returns the reply of `coppice explain` for a task with the share *x*.
proto::ExplainReply explained(const fair_share_info& x) {
  proto::ExplainReply out;
  out.add_lines("busy");
  explain_share(x, 1'000'000, out);
  return out;
}

/// Simulates two minutes in which *each_second* tasks arrive and two start
/// every second, after an initial backlog of *at_first*.
backlog_watch after_arrivals(int64_t at_first, int64_t each_second) {
  backlog_watch x;
  x.arrived(at_first, 0s);
  for (auto now = 1s; now <= 2min; ++now) {
    x.arrived(each_second, now);
    x.started();
    x.started();
  }
  return x;
}

} // namespace

CAF_TEST(a wait is explained by share and cap) {
  fair_share_info x{"p", {}, {3, 2'048}, {8, 8'192}, 2};
  CAF_CHECK(explained(x).lines(1)
            == "product p has share 1, and holds 3 of 8 slots, 2 GiB of 8 GiB");
  x.limits.set_max_slots(4);
  CAF_CHECK(explained(x).lines(0).starts_with("product p may hold at most 4"));
  CAF_CHECK(!explained(x).stuck());
  x.limits.set_max_slots(1);
  CAF_CHECK(explained(x).stuck());
}

CAF_TEST(a task may ask for exactly the memory that its cap allows) {
  constexpr auto cap = uint64_t{3'000} << 20;
  fair_share_info x{"p", {}, {}, {8, 8'192}, {1, ram_to_book(cap)}};
  x.limits.set_max_ram_bytes(cap);
  CAF_CHECK(explained(x).lines(0) == "busy");
  x.size.ram_mib = ram_to_book(cap + cap / 100);
  CAF_CHECK(explained(x).stuck());
}

CAF_TEST(a product is noted when it has long had nothing) {
  fair_share_info x{"p", {}, {}, 8, 1, 600'000, 50};
  CAF_CHECK(explained(x).concerns().empty());
  x.unchanged_ms = 70'000;
  CAF_CHECK(explained(x).concerns().at(0).since_ms() == 930'000);
  x.held = 1;
  CAF_CHECK(explained(x).concerns().empty());
}

CAF_TEST(a backlog grows only while arrivals keep outrunning starts) {
  CAF_CHECK(after_arrivals(0, 3).is_growing(2min));
  CAF_CHECK(!after_arrivals(0, 3).is_growing(3min));
  CAF_CHECK(!after_arrivals(100'000, 2).is_growing(2min));
}

CAF_TEST(an owner is marked unless it is proven) {
  CAF_CHECK(owner_named_by("client ann") == "ann");
  CAF_CHECK(owner_named_by("token ci") == "ci");
  CAF_CHECK(owner_named_by("client ann@corp@pc") == "client ann@corp?");
  CAF_CHECK(owner_named_by("HTTP from ::1").empty());
  CAF_CHECK(is_owner_wanted("ann?", "ann") && !is_owner_wanted("anna", "ann"));
}
