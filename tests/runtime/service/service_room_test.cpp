// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_room.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a service waits for tasks and no later task gets its room) {
  auto pool
    = std::make_shared<slot_pool>(4, 1'024, std::vector<std::string>{"7"});
  auto task = pool->take({1, 0, 1}).value_or(booking{});
  std::optional<service_room> first{std::in_place, pool, resources{2, 512, 1}};
  service_room second{pool, resources{0, 0, 1}};
  CAF_CHECK(!first->claim());
  pool->give_back(task);
  CAF_CHECK(!pool->take({1, 0, 1}) && !pool->take({1, 513})
            && !pool->take({3}));
  CAF_CHECK(first->claim() && !second.claim());
  CAF_CHECK((pool->share().total == resources{2, 512}));
  first.reset();
  CAF_CHECK(second.claim() && second.devices().at(0) == "7");
  CAF_CHECK(pool->take({4, 1'024}).has_value());
}
