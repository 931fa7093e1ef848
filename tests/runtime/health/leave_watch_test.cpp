// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/leave_watch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(idleness counts from the last work or the start of the process) {
  leave_watch aut{{.idle = 10s}};
  CAF_CHECK(aut.look(100s, false) == leave_watch::verdict::stay);
  CAF_CHECK(aut.look(109s, true) == leave_watch::verdict::stay);
  CAF_CHECK(aut.look(118s, false) == leave_watch::verdict::stay);
  CAF_CHECK(aut.look(119s, false) == leave_watch::verdict::idle);
}

CAF_TEST(a lifetime leaves room to close and to stop) {
  leave_watch aut{{.lifetime = 1'000s, .stop = 30s}};
  CAF_CHECK(aut.look(869s, true) == leave_watch::verdict::stay);
  CAF_CHECK(aut.look(870s, true) == leave_watch::verdict::close);
  CAF_CHECK(aut.look(970s, true) == leave_watch::verdict::old);
}
