// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/task_counts.hpp"

#include "storage/old_formats.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

constexpr int64_t hour_ms = 3'600'000;

struct counted_machine : test::machine {
  explicit counted_machine(uint32_t format = tables_format) : machine(format) {
    date_ms = 1'000 * hour_ms;
    enrol("n1", 1);
  }

  proto::CountsReply count() const {
    return read(
      [&](const table_view& view) { return count_work(view, date_ms); });
  }

  /// Returns the only item of the counts: there is one product and one kind.
  proto::CountsReply::Item only() const {
    auto all = count();
    CAF_REQUIRE_EQUAL(all.items_size(), 1);
    return all.items(0);
  }

  proto::CountsReply products() const {
    return read([&](const table_view& view) {
      proto::CountsReply out;
      count_products(view, now_ms, out);
      return out;
    });
  }

  proto::CountsReply::Product product() const {
    auto all = products();
    CAF_REQUIRE_EQUAL(all.products_size(), 1);
    return all.products(0);
  }

  void end_one(proto::TaskState how) {
    auto id = submit().id();
    lease(id, 1);
    auto ending = test::machine::ending(id, 1, how);
    ending.set_outcome(how);
    if (how == proto::FAILED) {
      finish(ending);
      now_ms += hour_ms; // Ends its pause.
      wake(id);
      lease(id, 2);
      finish(id, 2, how);
    } else {
      finish(ending);
    }
  }
};

} // namespace

CAF_TEST(what waits and what runs is counted) {
  counted_machine x;
  auto first = x.submit().id();
  auto second = x.submit().id();
  x.submit();
  x.lease(first, 1);
  auto all = x.only();
  CAF_CHECK_EQUAL(all.product(), "p");
  CAF_CHECK_EQUAL(all.kind(), "noop");
  CAF_CHECK_EQUAL(all.running(), 1u);
  CAF_CHECK_EQUAL(all.waiting(), 2u);
  CAF_REQUIRE_EQUAL(all.first_size(), 1);
  CAF_CHECK_EQUAL(all.first(0), to_string(test::machine::key(second)));
  CAF_CHECK(!all.more_wait());
}

CAF_TEST(what has ended is counted for a day) {
  for (auto format : {counts_format, tables_format}) {
    counted_machine x{format};
    x.end_one(proto::SUCCEEDED);
    x.end_one(proto::SUCCEEDED);
    x.end_one(proto::FAILED);
    x.cancel(x.submit().id());
    auto all = x.only();
    CAF_CHECK_EQUAL(all.succeeded(), 2u);
    CAF_CHECK_EQUAL(all.failed(), 1u);
    CAF_CHECK_EQUAL(all.cancelled(), 1u);
    x.date_ms += 23 * hour_ms;
    x.end_one(proto::SUCCEEDED);
    CAF_CHECK_EQUAL(x.only().succeeded(), 3u);
    auto hours = x.count().hours();
    CAF_REQUIRE_EQUAL(hours.size(), 2);
    CAF_CHECK_EQUAL(hours[0].at_ms(), 1'000 * hour_ms);
    CAF_CHECK_EQUAL(hours[0].failed(), 1u);
    CAF_CHECK_EQUAL(hours[1].succeeded(), 1u);
    x.date_ms += 2 * hour_ms;
    CAF_CHECK_EQUAL(x.only().succeeded(), 1u);
    x.date_ms += 100 * hour_ms;
    x.end_one(proto::SUCCEEDED);
    auto rows = 0;
    for (auto& [key, value] : test::dump(x.store()))
      rows += key.starts_with("ended/") ? 1 : 0;
    // The last hour, and the total in formats that have one.
    CAF_CHECK_EQUAL(rows, format < causes_format ? 1 : 2);
  }
}

CAF_TEST(the same work of two shards is one row) {
  proto::CountsReply all;
  proto::CountsReply more;
  auto& x = *more.add_items();
  x.set_product("p");
  x.set_kind("exec");
  x.set_waiting(3);
  x.set_failed(1);
  all = merge_counts({all, more});
  x.add_first("1.1.1");
  all = merge_counts({all, more});
  x.set_product("a");
  all = merge_counts({all, more});
  CAF_REQUIRE_EQUAL(all.items_size(), 2);
  CAF_CHECK_EQUAL(all.items(0).product(), "a");
  CAF_CHECK_EQUAL(all.items(1).waiting(), 6u);
  CAF_CHECK_EQUAL(all.items(1).failed(), 2u);
  CAF_CHECK_EQUAL(all.items(1).first(0), "1.1.1");
}

CAF_TEST(totals outlast the hours that they were counted in) {
  counted_machine x;
  for (uint64_t day = 1; day <= 4; ++day) {
    x.end_one(proto::FAILED);
    x.end_one(proto::SUCCEEDED);
    x.cancel(x.submit().id());
    auto total = x.product();
    CAF_CHECK(total.failed() == day && total.succeeded() == day
              && total.cancelled() == day);
    CAF_CHECK(x.only().failed() == 1);
    x.date_ms += 30 * hour_ms;
  }
  CAF_CHECK(x.products().has_totals());
  CAF_CHECK(x.count().items().empty());
  auto rows = 0;
  for (auto& [key, value] : test::dump(x.store()))
    rows += key.starts_with("ended/") ? 1 : 0;
  CAF_CHECK_EQUAL(rows, 2);
}

CAF_TEST(the oldest task is found behind any number of urgent ones) {
  counted_machine x;
  auto oldest = x.submit().id();
  x.now_ms += 5'000;
  auto urgent = test::machine::item();
  urgent.set_priority(7);
  for (auto i = 0; i < 100; ++i)
    x.submit(urgent);
  x.now_ms += 1'000;
  CAF_CHECK(x.product().longest_wait_ms() == 6'000);
  x.lease(oldest, 1);
  CAF_CHECK(x.product().longest_wait_ms() == 1'000);
}

CAF_TEST(a pause is no waiting) {
  counted_machine x;
  auto later = test::machine::item();
  later.set_delay_ms(hour_ms);
  auto id = x.submit(later).id();
  x.now_ms += hour_ms;
  CAF_CHECK(x.product().longest_wait_ms() == 0);
  x.wake(id);
  x.now_ms += 2'000;
  CAF_CHECK(x.product().longest_wait_ms() == 2'000);
}

CAF_TEST(a product on two shards has one total and the longer wait) {
  proto::CountsReply more;
  auto& x = *more.add_products();
  x.set_name("p");
  x.set_failed(2);
  x.set_longest_wait_ms(70);
  auto all = more;
  x.set_longest_wait_ms(30);
  all = merge_counts({all, more});
  CAF_REQUIRE_EQUAL(all.products_size(), 1);
  CAF_CHECK(all.products(0).failed() == 4);
  CAF_CHECK(all.products(0).longest_wait_ms() == 70);
  CAF_CHECK(all.has_totals());
}
