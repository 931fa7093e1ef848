// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a leader treats workers and scheduling clients that send nothing.

#include "tests/actors/manager_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

struct fixture : manager_fixture {
  fixture() {
    start();
  }

  proto::ReportAck report_idle(const worker_ptr& x) {
    auto out = news(x);
    out.set_is_idle(true);
    return need(request<proto::ReportAck>(tracker, out));
  }

  static proto::Request watch() {
    proto::Request x;
    x.set_is_watch(true);
    x.mutable_lease_tasks()->set_client("c");
    x.mutable_lease_tasks()->set_request_id("r");
    x.mutable_lease_tasks()->add_kinds("noop");
    x.mutable_lease_tasks()->mutable_wait()->set_seconds(5);
    return x;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(quiet_workers_tests, fixture)

CAF_TEST(a worker is idle only if the leader knows no lease either) {
  auto worker = connect();
  CAF_CHECK(report_idle(worker).is_idle());
  CAF_CHECK(!need(alive(worker, {})).is_idle());
  submit();
  pull(worker, 1);
  CAF_CHECK(!report_idle(worker).is_idle());
}

CAF_TEST(an exclusive attempt may start only while it has its lease) {
  auto worker = connect();
  submit();
  pull(worker, 1);
  auto ask_to_start = [&] {
    auto out = news(worker);
    *out.add_awaits_lease() = worker->got.at(0).ref();
    return need(request<proto::ReportAck>(tracker, out)).may_start_size();
  };
  CAF_CHECK_EQUAL(ask_to_start(), 1);
  pass(tracker_options.lease + 1s);
  CAF_CHECK_EQUAL(ask_to_start(), 0);
  CAF_CHECK(worker->stops.back().reason() == proto::LEASE_EXPIRED);
}

CAF_TEST(a stale offer is not used before the worker has renewed it) {
  auto worker = connect();
  pull(worker, 4, true);
  pass(1s);
  CAF_CHECK_EQUAL(worker->seen, 0u);
  submit();
  pass(1s);
  CAF_CHECK(worker->seen == 1 && worker->got.empty());
  pull(worker, 4);
  CAF_CHECK_EQUAL(worker->got.size(), 1u);
}

CAF_TEST(picks wait only briefly for a worker that does not answer) {
  auto silent = connect("n1");
  auto other = connect("n2");
  pull(silent, 4, true);
  submit();
  pull(other, 1);
  CAF_CHECK(other->got.empty());
  pass(200ms);
  CAF_CHECK_EQUAL(other->got.size(), 1u);
}

CAF_TEST(a shard with waiting tasks answers a last pull) {
  auto worker = connect();
  submit();
  pull(worker, 0, true);
  CAF_CHECK_EQUAL(worker->seen, 1u);
}

CAF_TEST(a class that has left the memory is read again) {
  auto worker = connect();
  cancel(submit());
  pass(61s);
  pull(worker, 1);
  auto writes = disk->last_index();
  submit();
  CAF_CHECK_EQUAL(worker->got.size(), 1u);
  CAF_CHECK(disk->last_index() == writes + 1);
}

CAF_TEST(a watch ends with a suitable task and leases nothing) {
  auto said = request<proto::Reply>(desk, watch());
  auto spec = noop();
  spec.add_labels("gpu=yes");
  submit(spec);
  pass(2s);
  CAF_CHECK(!said->value);
  auto id = submit();
  CAF_CHECK(!need(said).has_error());
  CAF_CHECK(task(id).state() == proto::WAITING);
}

CAF_TEST(a watch ends in time or when it is recalled) {
  auto said = request<proto::Reply>(desk, watch());
  pass(5'500ms);
  CAF_CHECK(!need(said).is_recalled());
  said = request<proto::Reply>(desk, watch());
  auto recall = watch();
  recall.set_is_watch(false);
  recall.mutable_lease_tasks()->clear_kinds();
  ask(recall);
  CAF_CHECK(need(said).is_recalled());
}

CAF_TEST_FIXTURE_SCOPE_END()
