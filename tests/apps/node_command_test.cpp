// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/node_command.hpp"

#include "runtime/spec/spec_check.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

task_kind kind_of(const std::string& name, uint32_t attempts) {
  task_kind x;
  x.info.set_name(name);
  x.info.mutable_retry()->set_attempts(attempts);
  return x;
}

int check_node(const task_kind& x) {
  return run_node_command(
    {"coppice",
     {"--check", "--config", COPPICE_SOURCE_DIR "/config/single.conf"}},
    {{x}, {}});
}

} // namespace

CAF_TEST(a node refuses a kind that no task can name) {
  CAF_CHECK_EQUAL(check_node(kind_of("Re-size_2.0", 1'000)), 0);
  CAF_CHECK_EQUAL(check_node(kind_of(std::string(64, 'x'), 0)), 0);
  CAF_CHECK_EQUAL(check_node(kind_of(std::string(65, 'x'), 3)), 2);
  CAF_CHECK_EQUAL(check_node(kind_of("two words", 3)), 2);
  CAF_CHECK_EQUAL(check_node(kind_of("", 3)), 2);
}

CAF_TEST(a node starts with invalid defaults and warns) {
  auto kind = kind_of("resize", 1'001);
  CAF_CHECK_EQUAL(check_node(kind), 0);
  CAF_CHECK(check_own_kind(kind.info).value().starts_with(
    "the task kind 'resize' of this program: retry.attempts"));
  CAF_CHECK(check_own_kind(kind_of("resize", 3).info).value().empty());
}
