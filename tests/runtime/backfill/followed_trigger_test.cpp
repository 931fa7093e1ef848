// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/followed_trigger.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Returns a trigger that starts *flow* on a schedule.
proto::Trigger timed(const std::string& name, const std::string& flow = "p/f") {
  proto::Trigger x;
  x.set_name(name);
  x.set_flow(flow);
  x.mutable_schedule()->add_cron("0 6 * * MON");
  return x;
}

proto::Trigger for_events(const std::string& name) {
  auto x = timed(name);
  x.mutable_schedule()->clear_cron();
  x.mutable_schedule()->add_on("paid");
  return x;
}

/// Returns the name of the chosen trigger, or the error.
std::string choice(const std::vector<proto::Trigger>& xs,
                   const std::string& named = "") {
  auto x = choose_trigger("p/f", xs, named);
  if (!x)
    return x.error().message;
  return x.value().is_synthetic ? "daily" : x.value().trigger.name();
}

} // namespace

CAF_TEST(the trigger that starts the flow is followed) {
  CAF_CHECK(choice({}) == "daily");
  CAF_CHECK(choice({timed("p/a", "p/g"), for_events("p/b")}) == "daily");
  CAF_CHECK(choice({timed("p/a"), for_events("p/b")}) == "p/a");
  CAF_CHECK(choice({timed("p/a"), for_events("p/f")}) == "p/a");
  CAF_CHECK(choice({timed("p/a"), timed("p/f")}) == "p/f");
  CAF_CHECK(choice({for_events("p/f")}) == "p/f");
}

CAF_TEST(the user chooses among several) {
  std::vector xs{timed("p/a"), timed("p/b"), timed("p/c", "p/g")};
  CAF_CHECK(choice(xs)
            == "2 triggers start p/f; choose one with --trigger: p/a, p/b");
  CAF_CHECK(choice(xs, "p/b") == "p/b");
  CAF_CHECK(choice(xs, "p/c")
            == "--trigger: no trigger 'p/c' starts p/f; use p/a, p/b");
}

CAF_TEST(the runs of an own trigger do not count for another) {
  CAF_CHECK(choose_trigger("p/f", {timed("p/a")}, "").value().inherits_runs);
  auto x = choose_trigger("p/f", {timed("p/a"), timed("p/f")}, "p/a").value();
  CAF_CHECK(!x.inherits_runs);
  CAF_CHECK(x.others == std::vector<std::string>{"p/f"});
}
