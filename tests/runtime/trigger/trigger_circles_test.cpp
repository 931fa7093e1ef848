// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/trigger_circles.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

/// Returns a trigger that starts *flow* after a run of *ended*.
proto::Trigger after(const std::string& name, const std::string& ended,
                     const std::string& flow) {
  proto::Trigger x;
  x.set_name(name);
  x.mutable_schedule()->add_on("ended:" + ended);
  x.set_flow(flow);
  return x;
}

/// Returns the cycle warnings for *change*, given an existing trigger p/a that
/// starts the flow p/y when p/x ends.
std::vector<std::string> warnings(const proto::DefinitionCommand& change) {
  trigger_circles x{change};
  proto::DefinitionRow row;
  *row.mutable_trigger() = after("p/a", "p/x", "p/y");
  x.add(row);
  return x.warnings();
}

} // namespace

CAF_TEST(triggers that start each other through flows are named) {
  proto::DefinitionCommand change;
  *change.add_put_triggers() = after("p/b", "p/y", "p/x");
  *change.add_put_triggers() = after("p/c", "p/y", "p/z");
  auto found = warnings(change);
  CAF_REQUIRE_EQUAL(found.size(), 1u);
  CAF_CHECK(found[0].starts_with("the triggers p/a and p/b start each other"));
  *change.add_put_triggers() = after("p/a", "p/x", "p/z");
  CAF_CHECK(warnings(change).empty());
}

CAF_TEST(a condition ends a circle unless every success meets it) {
  for (auto [when, count] : {std::pair{"{{event.state}} == succeeded", 1u},
                             {"{{event.state}} == failed", 0u},
                             {"{{event.result}} != done", 0u}}) {
    proto::DefinitionCommand change;
    auto& x = *change.add_put_triggers() = after("p/b", "p/y", "p/x");
    x.mutable_schedule()->add_when(when);
    auto found = warnings(change);
    CAF_CHECK_EQUAL(found.size(), count);
  }
}

CAF_TEST(a flow closes a circle with the flow that it runs) {
  proto::DefinitionCommand change;
  change.add_put()->set_name("p/y");
  change.mutable_put(0)->add_jobs()->set_flow("p/x");
  CAF_CHECK(
    warnings(change).at(0).starts_with("the trigger p/a starts itself"));
}
