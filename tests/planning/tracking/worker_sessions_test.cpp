// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/worker_sessions.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(a session belongs to one incarnation and outlasts its connection) {
  const worker_sessions::time_point start;
  const worker_key who{"n1", 2};
  worker_sessions aut{start, 100};
  CAF_CHECK(aut.is_expected("n1", start)
            && !aut.is_expected("n1", start + 1min));
  CAF_CHECK(!aut.heard(who, 150) && aut.last_sign_of(who) == 100);
  proto::Hello hello;
  hello.set_node("n1");
  hello.set_incarnation(2);
  CAF_CHECK(aut.admit(hello, 1) && aut.is_latest(hello, 1));
  aut.open(hello, 200);
  CAF_CHECK(aut.heard(who, 300) && !aut.heard({"n1", 1}, 400));
  CAF_CHECK(aut.is_connected(who) && aut.disconnect("n1") == who);
  CAF_CHECK(!aut.is_connected(who) && aut.last_sign_of(who) == 300);
  aut.close("n1", false);
  CAF_CHECK(!aut.find(who) && !aut.admit(hello, 1));
  aut.close("n1", true);
  CAF_CHECK(aut.admit(hello, 1));
}
