// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/instance_name.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a name may have an instance) {
  auto whole = parse_instance_name("web");
  CAF_CHECK(whole.value().service == "web" && !whole.value().instance);
  auto one = parse_instance_name("web/99");
  CAF_CHECK(one.value().service == "web" && one.value().instance == 99u);
}

CAF_TEST(an instance is a number below the limit) {
  for (auto x : {"web/", "web/100", "web/-1", "web/1/2", "web/x"})
    CAF_CHECK(!parse_instance_name(x));
}
