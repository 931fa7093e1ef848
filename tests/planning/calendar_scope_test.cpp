// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/calendar_scope.hpp"

#include "planning/definition_owners.hpp"
#include "planning/definition_rules.hpp"
#include "planning/triggers/definition_mirror.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/tables/formats.hpp"
#include "tests/planning/trigger_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

/// ann and bo are members of "one", and cy of "two" and "three".
struct fixture : trigger_fixture {
  fixture() {
    add_member("ann", {"one"});
    add_member("bo", {"one"});
    add_member("cy", {"two", "three"});
  }

  void add_member(const char* name, const std::vector<std::string>& products) {
    proto::Command command;
    command.mutable_person()->set_name(name);
    command.mutable_person()->set_is_member(true);
    command.mutable_person()->mutable_products()->Add(products.begin(),
                                                      products.end());
    cluster.run(command);
  }

  static proto::Request request_of(const std::string& who) {
    proto::Request out;
    out.set_by("client " + who);
    out.set_role(who == "olga" ? proto::OPERATOR : proto::MEMBER);
    return out;
  }

  /// Does what the TRIGGER_SCHEDULER does, and returns the error's text.
  std::string apply(const std::string& who, const proto::DefinitionCommand& x) {
    auto asked = request_of(who);
    auto& change = *asked.mutable_change_flows()->mutable_change() = x;
    auto problem = cluster.read([&](const table_view& view) -> std::string {
      auto okay = scope_calendars(view, asked);
      if (auto owners = check_owners(view, asked); okay)
        okay = owners ? check_change(view, change) : owners.error();
      return okay ? "" : okay.error().message;
    });
    if (!problem.empty())
      return problem;
    proto::Command command;
    command.set_by(who);
    *command.mutable_definition() = change;
    return cluster.run(command).definition().error().message();
  }

  std::string put(const std::string& who, const char* day,
                  const std::string& name_of_trigger = "") {
    proto::DefinitionCommand x;
    if (day) {
      x.add_put_calendars()->set_name("holidays");
      x.mutable_put_calendars(0)->add_dates(day);
    }
    if (!name_of_trigger.empty()) {
      auto& y = *x.add_put_triggers() = trigger(name_of_trigger, "");
      y.mutable_schedule()->add_cron("@daily");
      y.mutable_schedule()->add_except("holidays");
    }
    return apply(who, x);
  }

  std::string free_day_of(const char* name) {
    return cluster.read([&](const table_view& view) {
      auto x = trigger_in(get_trigger(view, name).value());
      return find_calendar(view, x, "holidays").value().dates(0);
    });
  }

  bool has_to_change(const char* who) {
    auto asked = request_of(who);
    asked.mutable_triggers()->set_is_for_change(true);
    return cluster.read([&](const table_view& view) {
      return find_calendar(view, asked, "holidays").has_value();
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(calendar_scope_tests, fixture)

CAF_TEST(each product and the operators have separate calendars) {
  CAF_CHECK(put("olga", "2030-01-01", "one/global").empty());
  CAF_CHECK(has_to_change("olga") && !has_to_change("ann"));
  CAF_CHECK(put("ann", "2030-01-02", "one/t").empty());
  CAF_CHECK(put("cy", "2030-01-03", "two/t").empty());
  CAF_CHECK(put("cy", nullptr, "three/t").empty());
  CAF_CHECK(put("bo", nullptr, "one/u").empty());
  CAF_CHECK(put("ann", "2030-01-04").empty() && has_to_change("ann"));
  CAF_CHECK(put("bo", "2030-01-05").find("belongs to ann")
            != std::string::npos);
  CAF_CHECK(free_day_of("one/global") == "2030-01-01");
  CAF_CHECK(free_day_of("one/t") == "2030-01-04");
  CAF_CHECK(free_day_of("one/u") == "2030-01-04");
  CAF_CHECK(free_day_of("two/t") == "2030-01-03");
  CAF_CHECK(free_day_of("three/t") == "2030-01-03");
}

CAF_TEST(a new calendar does not change the trigger of a colleague) {
  put("olga", "2030-01-01");
  CAF_CHECK(put("bo", nullptr, "one/u").empty());
  CAF_CHECK(put("ann", "2030-01-02").ends_with("choose another name"));
  CAF_CHECK(put("cy", "2030-01-02").empty());
  CAF_CHECK(free_day_of("one/u") == "2030-01-01");
}

CAF_TEST(a global calendar of a member stays global) {
  proto::Command earlier;
  earlier.set_by("ann");
  earlier.mutable_definition()->add_put_calendars()->set_name("holidays");
  cluster.run(earlier);
  CAF_CHECK(put("cy", nullptr, "two/t").empty());
  CAF_CHECK(put("ann", "2030-01-02").empty());
  CAF_CHECK(free_day_of("two/t") == "2030-01-02");
}

CAF_TEST(only an unused calendar can be removed) {
  put("ann", "2030-01-02", "one/t");
  put("cy", "2030-01-03");
  proto::DefinitionCommand x;
  x.add_remove_calendars("holidays");
  CAF_CHECK(apply("ann", x).ends_with("needs the calendar 'holidays'"));
  CAF_CHECK(apply("cy", x).empty() && !has_to_change("cy"));
  put("cy", "2030-01-03");
  x.Clear();
  x.add_remove_triggers("three/holidays");
  CAF_CHECK(apply("olga", x).empty() && !has_to_change("cy"));
}

CAF_TEST(nodes get no flows of members) {
  for (auto* who : {"ann", "olga"}) {
    proto::Command command;
    command.set_by(who);
    command.mutable_definition()->add_put()->set_name(std::string{"one/"}
                                                      + who);
    cluster.run(command);
  }
  auto page = cluster.read([](const table_view& view) {
    proto::FollowReply out;
    add_page(view, "", {}, out);
    return out;
  });
  CAF_REQUIRE_EQUAL(page.definitions_size(), 1);
  CAF_CHECK(page.definitions(0).flow().name() == "one/olga");
}

CAF_TEST_FIXTURE_SCOPE_END()
