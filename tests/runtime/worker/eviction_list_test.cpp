// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/eviction_list.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

constexpr eviction_list::time_point now{1h};

constexpr auto never = eviction_list::no_deadline;

} // namespace

CAF_TEST(the first reason of the table wins whichever came first) {
  eviction_list xs;
  CAF_CHECK(xs.empty() && !xs.due_when_durable());
  for (auto why :
       {proto::TASK_REGENERATED, proto::PREEMPTED, proto::NODE_DRAINED}) {
    xs.add(why, never);
    CAF_CHECK(xs.due_when_durable() == why);
  }
  CAF_CHECK(xs.withdraw(proto::NODE_DRAINED)
            && !xs.withdraw(proto::NODE_DRAINED));
  CAF_CHECK(xs.due_when_durable() == proto::PREEMPTED);
}

CAF_TEST(only a shutdown is content with a named checkpoint) {
  eviction_list xs;
  xs.add(proto::NODE_STOPPED, never);
  // A checkpoint that becomes durable may be older than the one that the
  // shutdown requested, so it must not stop the attempt.
  CAF_CHECK(xs.due_when_named() == proto::NODE_STOPPED
            && !xs.due_when_durable());
  xs.withdraw(proto::NODE_STOPPED);
  xs.add(proto::NODE_DRAINED, never);
  CAF_CHECK(!xs.due_when_named());
}

CAF_TEST(a deadline passes once and can be set again) {
  eviction_list xs;
  xs.reschedule(proto::NODE_STOPPED, now);
  CAF_CHECK(xs.empty());
  xs.add(proto::NODE_STOPPED, now);
  CAF_CHECK(!xs.take_overdue(now - 1ms));
  CAF_CHECK(xs.take_overdue(now) == proto::NODE_STOPPED);
  CAF_CHECK(!xs.take_overdue(now + 1h) && xs.contains(proto::NODE_STOPPED));
  xs.reschedule(proto::NODE_STOPPED, now + 1s);
  CAF_CHECK(xs.take_overdue(now + 1s) == proto::NODE_STOPPED);
}

CAF_TEST(a drain suspends the deadline of a preemption) {
  eviction_list xs;
  xs.add(proto::PREEMPTED, now);
  xs.add(proto::NODE_DRAINED, never);
  CAF_CHECK(!xs.take_overdue(now));
  xs.withdraw(proto::NODE_DRAINED);
  CAF_CHECK(xs.take_overdue(now) == proto::PREEMPTED);
}
