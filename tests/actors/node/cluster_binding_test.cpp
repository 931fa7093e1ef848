// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/cluster_binding.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

namespace {

/// A worker of cluster 1 with the log of one task.
struct fixture {
  fixture() {
    config.data.dir = top.path();
    create_directories(log.parent_path());
    std::ofstream{log} << "text";
    start().confirm(1);
  }

  cluster_binding start() const {
    return cluster_binding{config};
  }

  test::temp_folder top;
  std::filesystem::path log = top.path() / "work/shard-0/logs/1.1.1/1.log";
  node_config config;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cluster_binding_tests, fixture)

CAF_TEST(a busy worker stays) {
  CAF_CHECK_EQUAL(start().switch_to(2, {.has_services = true}), "services");
  CAF_CHECK_EQUAL(start().switch_to(2, {.has_tasks = true}), "running tasks");
  CAF_CHECK(*start().id() == 1 && exists(log));
}

CAF_TEST(logs are hidden from another cluster and return with their own) {
  CAF_CHECK_EQUAL(start().switch_to(2, {}), "");
  CAF_CHECK(*start().id() == 2 && !exists(log));
  CAF_CHECK_EQUAL(start().switch_to(1, {}), "");
  CAF_CHECK(*start().id() == 1 && exists(log));
}

CAF_TEST(a worker that cannot move its logs keeps them and stays) {
  auto obstacle = top.path() / "work/former-1";
  std::ofstream{obstacle} << "not a folder";
  CAF_CHECK_EQUAL(start().switch_to(2, {}), "");
  CAF_CHECK(
    start().switch_to(2, {}).starts_with("files that it cannot set aside"));
  remove(obstacle);
  CAF_CHECK(*start().id() == 1 && exists(log));
}

CAF_TEST_FIXTURE_SCOPE_END()
