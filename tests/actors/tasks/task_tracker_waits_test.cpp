// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How the TASK_TRACKER holds requests until tasks have ended.

#include "actors/tasks/task_tracker.hpp"
#include "runtime/request/request_rules.hpp"
#include "tests/actors/manager_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

struct fixture : manager_fixture {
  fixture() {
    tracker_options.max_waits = 2;
    start();
  }

  answer_ptr<proto::Reply> wait_for(const std::vector<std::string>& ids,
                                    uint32_t wait_ms = 1'000) {
    proto::Request x;
    x.mutable_get()->mutable_ids()->Add(ids.begin(), ids.end());
    x.mutable_get()->set_wait_ms(wait_ms);
    return request<proto::Reply>(front, x);
  }

  static bool has_state(const answer_ptr<proto::Reply>& x,
                        proto::TaskState state) {
    return x->value && x->value->has_get()
           && x->value->get().items(0).task().state() == state;
  }

  static bool is_redirected(const answer_ptr<proto::Reply>& x) {
    return x->value
           && static_cast<ec>(x->value->error().code()) == ec::not_leader;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(task_tracker_waits_tests, fixture)

CAF_TEST(a wait ends with the last of its tasks) {
  auto worker = connect();
  auto first = submit();
  pull(worker, 1);
  CAF_REQUIRE_EQUAL(worker->got.size(), 1u);
  auto second = submit();
  auto both = wait_for({first, second});
  cancel(second);
  CAF_CHECK(!both->value);
  report(worker, ending(worker->got[0], proto::SUCCEEDED));
  CAF_CHECK(has_state(both, proto::SUCCEEDED));
  CAF_CHECK(has_state(wait_for({second}), proto::CANCELLED));
}

CAF_TEST(waits are limited in time and number) {
  auto id = submit();
  auto brief = wait_for({id}, 300);
  auto endless = wait_for({id}, UINT32_MAX);
  CAF_CHECK(has_state(wait_for({id}), proto::WAITING));
  pass(250ms);
  CAF_CHECK(!brief->value);
  pass(50ms);
  CAF_CHECK(has_state(brief, proto::WAITING) && !endless->value);
  pass(longest_get_wait - 300ms);
  CAF_CHECK(has_state(endless, proto::WAITING));
}

CAF_TEST(whoever waits is sent to the next leader) {
  auto x = wait_for({submit()});
  self->send(tracker, lead_change{});
  consume_messages();
  CAF_CHECK(is_redirected(x));
}

CAF_TEST(whoever waits is answered if the tracker dies) {
  auto x = wait_for({submit()});
  end(tracker);
  consume_messages();
  CAF_CHECK(is_redirected(x));
}

CAF_TEST_FIXTURE_SCOPE_END()
