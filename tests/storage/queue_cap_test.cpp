// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/old_formats.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture {
  explicit fixture(uint32_t format = tables_format) : aut(format) {
    // nop
  }

  static proto::SubmitCommand::Item capped(const std::string& key = "") {
    auto x = machine::item(key);
    x.set_max_waiting(3);
    return x;
  }

  /// Returns how many of *n* tasks in one command are accepted.
  auto submit_many(int n) {
    proto::Command command;
    for (auto i = 0; i < n; ++i)
      *command.mutable_submit()->add_items() = capped();
    auto outcome = aut.run(command);
    return std::ranges::count_if(outcome.submit().items(),
                                 [](auto& x) { return !x.has_error(); });
  }

  machine aut;
};

} // namespace

CAF_TEST(the cap counts waiting and running tasks and a sweep as one) {
  fixture x;
  auto other = machine::item();
  other.set_product("other");
  other.set_product_number(2);
  CAF_CHECK(!x.aut.submit(other).has_error());
  auto running = x.aut.leased_task();
  auto sweep = fixture::capped("sweep");
  sweep.set_pieces(100);
  CAF_CHECK(!x.aut.submit(sweep).has_error());
  CAF_CHECK_EQUAL(x.submit_many(5), 1);
  CAF_CHECK(x.aut.submit(sweep).duplicate());
  x.aut.cancel(running);
  CAF_CHECK_EQUAL(x.submit_many(5), 0); // Its node has not stopped it yet.
  x.aut.cancel(x.aut.submit(sweep).id());
  CAF_CHECK_EQUAL(x.submit_many(5), 1);
}

CAF_TEST(an earlier format has no cap) {
  CAF_CHECK_EQUAL(fixture{kept_changes_format}.submit_many(5), 5);
}
