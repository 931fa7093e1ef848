// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/gang_watch.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "tests/planning/gang_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::gang_fixture {
  fixture() {
    begin();
    book.tick(now);
    for (auto i : {0u, 1u, 2u}) {
      book.grant(key_of(i), {"n" + std::to_string(i + 1), 1}, {}, {}, now);
      watch.add(key_of(0).task, key_of(i));
    }
  }

  attempt_key key_of(uint32_t number) const {
    return {test::machine::key(rank(number)), 1};
  }

  void report_ready(uint32_t number) {
    proto::RankReport x;
    x.set_host("host" + std::to_string(number));
    watch.on_report(key_of(number), x);
  }

  gang_watch::steps steps_after(std::chrono::milliseconds time) {
    now += time;
    return aut.read(
      [&](auto& view) { return watch.reconcile(view, book, now); });
  }

  lease_book::time_point now{1h};
  lease_book book{{.lease = 1h}};
  gang_watch watch;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(gang_watch_tests, fixture)

CAF_TEST(the launch is proposed once all ranks are ready) {
  report_ready(2);
  report_ready(0);
  CAF_CHECK(steps_after(5s).launches.empty());
  report_ready(1);
  auto steps = steps_after(0s);
  CAF_CHECK(steps.launches.at(0).addresses().hosts(2) == "host2");
  CAF_CHECK(steps.orders.empty());
  CAF_CHECK(steps_after(10ms).launches.empty());
  CAF_CHECK(steps_after(1s).launches.size() == 1);
}

CAF_TEST(a new leader repeats a stored launch without any report) {
  launch();
  for (auto i = 0; i < 2; ++i)
    CAF_CHECK(std::ranges::count_if(steps_after(1s).orders,
                                    &proto::RankOrder::has_launch)
              == 3);
}

CAF_TEST(a rank that is being stopped stops the others) {
  launch();
  proto::RankReport x;
  x.set_is_stopping(true);
  book.stopping(key_of(1), proto::ATTEMPT_TIMEOUT, now);
  watch.on_report(key_of(1), x);
  CAF_CHECK((steps_after(0s).stops == std::vector{key_of(0), key_of(2)}));
}

CAF_TEST(rank 0 saves for an evicted rank until the drain is withdrawn) {
  launch();
  proto::RankReport x;
  for (auto why : {proto::NODE_DRAINED, proto::REASON_UNSPECIFIED}) {
    x.set_evicted(why);
    watch.on_report(key_of(2), x);
    auto order = steps_after(0s).orders.back();
    CAF_CHECK(to_attempt_key(order.ref()) == key_of(0));
    CAF_CHECK(order.has_save() && order.save().reason() == why);
  }
}

CAF_TEST(a gang that has ended is forgotten) {
  for (auto i : {0u, 1u, 2u})
    end_rank(i, proto::SUCCEEDED);
  steps_after(1s);
  CAF_CHECK(!watch.is_due(now + 1h));
}

CAF_TEST_FIXTURE_SCOPE_END()
