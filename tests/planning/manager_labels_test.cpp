// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/manager_labels.hpp"

#include "runtime/spec/label_rules.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(managers are needed while one of them is missing) {
  std::vector<proto::ManagerRow> managers(2);
  managers[0].set_name("a");
  managers[1].set_name("b");
  manager_labels all;
  CAF_CHECK(all.set_managers(managers));
  std::vector<std::string> labels;
  auto allows = [&](const std::string& node, std::string_view rule) {
    all.apply(node, labels);
    return labels_match(std::vector{parse_class_rule(rule).value()}, labels);
  };
  CAF_CHECK(!allows("a", no_manager_rule) && allows("w", no_manager_rule));
  node_entry row;
  row.start = {"w", 1};
  row.state = node_state::down;
  CAF_CHECK(!all.update({row}) && allows("a", no_needed_manager_rule));
  row.start = {"b", 1};
  CAF_CHECK(all.update({row}) && !allows("a", no_needed_manager_rule));
  managers[1].set_removed(true);
  CAF_CHECK(all.set_managers(managers) && allows("a", no_needed_manager_rule));
}
