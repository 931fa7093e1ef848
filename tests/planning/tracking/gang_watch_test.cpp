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
    x.set_host_name("name" + std::to_string(number));
    watch.on_report(key_of(number), x);
  }

  gang_watch::steps steps_after(std::chrono::milliseconds time) {
    now += time;
    return aut.read(
      [&](auto& view) { return watch.reconcile(view, book, now); });
  }

  /// Reports a step of a round, and returns the orders that follow, each as the
  /// number of its rank and the initial of its step.
  std::string on_round(uint32_t number, proto::CopyRound::Step step) {
    proto::RankReport x;
    x.mutable_round()->set_number(step == proto::CopyRound::IDLE ? 0 : 7);
    x.mutable_round()->set_step(step);
    watch.on_report(key_of(number), x);
    std::string out;
    for (auto& order : steps_after(0s).orders)
      for (auto i : {0u, 1u, 2u})
        if (order.has_round() && to_attempt_key(order.ref()) == key_of(i))
          out += std::to_string(i)
                 + proto::CopyRound::Step_Name(order.round().step())[0];
    return out;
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
  CAF_CHECK(steps.launches.at(0).addresses().host_names(2) == "name2");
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

CAF_TEST(rank 0 is told once of each growth of a leak in another rank) {
  launch();
  proto::RankReport x;
  for (auto bytes : {900, 910}) {
    x.mutable_leak()->set_value(bytes);
    watch.on_report(key_of(2), x);
    auto order = steps_after(0s).orders.back();
    CAF_CHECK(to_attempt_key(order.ref()) == key_of(0));
    CAF_CHECK(order.leak().value() == bytes);
    x.set_port(x.port() + 1);
    watch.on_report(key_of(2), x);
    CAF_CHECK(std::ranges::none_of(steps_after(1s).orders,
                                   &proto::RankOrder::has_leak));
  }
}

CAF_TEST(the other ranks are told each second that rank 0 has succeeded) {
  auto told_after = [&](auto time) {
    return std::ranges::count_if(steps_after(time).orders,
                                 &proto::RankOrder::finish);
  };
  launch();
  CAF_CHECK(told_after(1s) == 0);
  end_rank(0, proto::SUCCEEDED);
  watch.on_change(key_of(0));
  CAF_CHECK(told_after(0s) == 2);
  watch.on_change(key_of(1));
  CAF_CHECK(told_after(0s) == 0);
  CAF_CHECK(told_after(1s) == 2);
}

CAF_TEST(the ranks copy once all are paused) {
  using proto::CopyRound;
  launch();
  CAF_CHECK_EQUAL(on_round(0, CopyRound::WANTED), "0P1P2P");
  CAF_CHECK_EQUAL(on_round(0, CopyRound::PAUSED), "");
  CAF_CHECK_EQUAL(on_round(2, CopyRound::PAUSED), "");
  CAF_CHECK_EQUAL(on_round(1, CopyRound::PAUSED), "0C1C2C");
  CAF_CHECK_EQUAL(on_round(0, CopyRound::STORED), "");
  CAF_CHECK_EQUAL(on_round(1, CopyRound::STORED), "");
  CAF_CHECK_EQUAL(on_round(2, CopyRound::DONE), "0D");
}

CAF_TEST(a rank that gives up a round releases those that are paused) {
  launch();
  on_round(0, proto::CopyRound::WANTED);
  on_round(1, proto::CopyRound::PAUSED);
  CAF_CHECK_EQUAL(on_round(2, proto::CopyRound::GIVEN_UP), "0G1G");
}

CAF_TEST(a round fails if a rank forgets it or nobody merges) {
  launch();
  CAF_CHECK_EQUAL(on_round(0, proto::CopyRound::STORED), "0G");
  on_round(1, proto::CopyRound::STORED);
  on_round(2, proto::CopyRound::COPYING);
  CAF_CHECK_EQUAL(on_round(2, proto::CopyRound::STORED), "0G");
}

CAF_TEST(a takeover stops only the ranks that have found no folder) {
  proto::FinishCommand::Item unsaved;
  unsaved.set_has_unsaved_work(true);
  for (auto i : {0u, 1u, 2u})
    end_rank(i, proto::FAILED, proto::NODE_DRAINED, unsaved);
  CAF_REQUIRE(lease_on({"n1", "n2", "n3"}));
  for (auto i : {0u, 1u, 2u}) {
    book.grant({key_of(i).task, 2}, {"n" + std::to_string(i + 1), 1}, {}, {},
               now);
    watch.add(key_of(0).task, {key_of(i).task, 2});
  }
  const attempt_key ready{key_of(2).task, 2};
  proto::RankReport x;
  x.set_host("host2");
  watch.on_report(ready, x);
  CAF_CHECK(steps_after(1s).stops.empty());
  end_rank(0, proto::FAILED, proto::REFUSED_BY_NODE);
  CAF_CHECK(steps_after(1s).stops == std::vector{ready});
}

CAF_TEST(a gang that has ended is forgotten) {
  for (auto i : {0u, 1u, 2u})
    end_rank(i, proto::SUCCEEDED);
  steps_after(1s);
  CAF_CHECK(!watch.is_due(now + 1h));
}

CAF_TEST_FIXTURE_SCOPE_END()
