// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/old_formats.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/table_laws.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using test::demand;

namespace {

struct fixture {
  fixture() {
    machine.enrol("n1", 1);
  }

  static proto::SubmitCommand::Item job_of(uint32_t pieces, uint32_t may_fail) {
    auto x = test::machine::item();
    x.set_pieces(pieces);
    x.set_may_fail(may_fail);
    return x;
  }

  proto::TaskRef submit(uint32_t pieces, uint32_t may_fail = 0) {
    return machine.submit(job_of(pieces, may_fail)).id();
  }

  static proto::TaskRef piece(proto::TaskRef job, uint32_t number) {
    job.set_sequence(job.sequence() + number + 1);
    return job;
  }

  proto::TaskRow row(const proto::TaskRef& id) const {
    return machine.row(id);
  }

  /// Leases the next attempt of a piece and ends it.
  void run(const proto::TaskRef& id, proto::TaskState outcome,
           const std::string& result = "") {
    auto attempt = row(id).attempt() + 1;
    demand(machine.lease(id, attempt).granted(), "the piece waits");
    auto end = test::machine::ending(id, attempt, outcome);
    end.set_result(result);
    machine.finish(end);
  }

  /// Lets a piece use up its two attempts.
  void fail(const proto::TaskRef& id) {
    run(id, proto::FAILED);
    if (row(id).state() == proto::FAILED)
      return;
    machine.now_ms += 60'000;
    machine.wake(id);
    run(id, proto::FAILED);
  }

  proto::HoldOutcome::Item hold(const proto::TaskRef& id, bool resume) {
    proto::Command x;
    *x.mutable_hold()->add_ids() = id;
    x.mutable_hold()->set_resume(resume);
    return machine.run(x).hold().items(0);
  }

  proto::Attempt last_attempt(const proto::TaskRef& id) const {
    return machine.attempts(id).back();
  }

  test::machine machine;
};

/// Runs distributed jobs while users cancel, pause and retry, and checks each
/// piece.
class crowd : public fixture {
public:
  explicit crowd(uint32_t seed) : rng_(seed) {
    // nop
  }

  void run() {
    auto job = submit(below(2'500), below(3));
    auto pieces = row(job).job().pieces();
    for (auto i = 0; i < 20'000 && !is_done(job); ++i)
      step(job, pieces);
    demand(is_done(job), "the job ends");
    for (uint32_t i = 0; i < pieces; ++i)
      demand(successes_[piece(job, i).sequence()] <= 1,
             "a piece succeeds once");
    auto missing = pieces - static_cast<uint32_t>(successes_.size());
    demand(missing == 0, std::to_string(missing) + " pieces never succeeded");
  }

private:
  uint32_t below(uint32_t n) {
    return static_cast<uint32_t>(rng_() % n);
  }

  bool is_done(const proto::TaskRef& job) const {
    return row(job).job().succeeded() == row(job).job().pieces()
           && row(job).state() == proto::SUCCEEDED;
  }

  void step(const proto::TaskRef& job, uint32_t pieces) {
    machine.now_ms += below(500);
    if (below(300) == 0)
      disturb(job, pieces);
    if (row(job).state() == proto::SUCCEEDED)
      retry_failed(job, pieces);
    else if (has_ended(row(job).state()))
      machine.retry(job);
    wake();
    if (below(100) == 0)
      hold(job, true);
    lease(1 + below(60));
    finish(1 + below(60));
  }

  /// Retries pieces that failed without failing the job.
  void retry_failed(const proto::TaskRef& job, uint32_t pieces) {
    proto::Command x;
    machine.read([&](const table_view& view) {
      for (auto& id :
           get_listed(view, task_list::failed_pieces, test::machine::key(job),
                      test::machine::key(piece(job, pieces)), 10))
        *x.mutable_retry()->add_ids() = test::machine::ref(id);
      return 0;
    });
    machine.run(x);
  }

  void disturb(const proto::TaskRef& job, uint32_t pieces) {
    auto one = piece(job, below(std::max(pieces, 1u)));
    switch (below(6)) {
      case 0:
        machine.cancel(job);
        return;
      case 1:
        machine.cancel(one);
        return;
      case 2:
        machine.retry(one);
        return;
      case 3:
        hold(one, false);
        return;
      case 4:
        hold(one, true);
        return;
      default:
        hold(job, false);
    }
  }

  void wake() {
    proto::Command x;
    machine.read([&](const table_view& view) {
      for (auto& due : get_due(view, machine.now_ms, 1'000))
        *x.mutable_wake()->add_ids() = test::machine::ref(due.id);
      return 0;
    });
    machine.run(x);
    // Users resume what they have paused, some time later.
    if (below(50) != 0)
      return;
    proto::Command resume;
    resume.mutable_hold()->set_resume(true);
    machine.read([&](const table_view& view) {
      for (auto& due : get_due(view, never_due_ms, 1'000))
        *resume.mutable_hold()->add_ids() = test::machine::ref(due.id);
      return 0;
    });
    machine.run(resume);
  }

  void lease(size_t n) {
    proto::Command x;
    machine.read([&](const table_view& view) {
      for (auto& name : get_queues(view))
        for (auto& found : get_queued(view, name, n)) {
          auto& item = *x.mutable_lease()->add_items();
          *item.mutable_id() = test::machine::ref(found.id);
          item.set_attempt(found.attempt + 1);
          item.set_node("n1");
          item.set_incarnation(1);
        }
      return 0;
    });
    machine.run(x);
  }

  void finish(size_t n) {
    proto::Command x;
    machine.read([&](const table_view& view) {
      for (auto& live : get_all_live(view)) {
        if (n-- == 0)
          break;
        auto ref = test::machine::ref(live.id);
        auto good = below(12) != 0;
        *x.mutable_finish()->add_items() = test::machine::ending(
          ref, live.attempt, good ? proto::SUCCEEDED : proto::FAILED);
        successes_[live.id.sequence] += good;
        if (!good && successes_[live.id.sequence] == 0)
          successes_.erase(live.id.sequence);
      }
      return 0;
    });
    machine.run(x);
  }

  std::minstd_rand rng_;

  /// Number of successes by sequence number.
  std::map<uint64_t, int> successes_;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_machine_jobs_tests, fixture)

CAF_TEST(a job runs each piece and has their results) {
  auto job = submit(3);
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  CAF_CHECK_EQUAL(machine.submit().id().sequence(), job.sequence() + 4);
  run(piece(job, 1), proto::SUCCEEDED, "say \"b\"\n");
  run(piece(job, 0), proto::SUCCEEDED, "a");
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  run(piece(job, 2), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).state(), proto::SUCCEEDED);
  auto last = last_attempt(job);
  CAF_CHECK_EQUAL(last.result(), R"(["a","say \"b\"\u000a",""])");
}

CAF_TEST(a job without pieces succeeds at once) {
  auto job = submit(0);
  CAF_CHECK_EQUAL(row(job).state(), proto::SUCCEEDED);
  auto last = last_attempt(job);
  CAF_CHECK_EQUAL(last.result(), "[]");
}

CAF_TEST(pieces get rows when their turn comes) {
  auto job = submit(2'000);
  CAF_CHECK_EQUAL(row(job).job().begun(), 1'000u);
  for (uint32_t i = 0; i < 500; ++i)
    run(piece(job, i), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).job().begun(), 1'000u);
  proto::Command next;
  auto& item = *next.mutable_lease()->add_items();
  *item.mutable_id() = piece(job, 500);
  item.set_attempt(1);
  item.set_node("n1");
  item.set_incarnation(1);
  auto outcome = machine.run(next);
  CAF_CHECK_EQUAL(row(job).job().begun(), 1'501u);
  CAF_REQUIRE_EQUAL(outcome.ready_size(), 1);
  auto first = outcome.ready(0).first().sequence();
  CAF_CHECK_EQUAL(first, piece(job, 1'000).sequence());
}

CAF_TEST(too many failures end a job and a retry runs what did not succeed) {
  auto job = submit(1'500, 1);
  run(piece(job, 0), proto::SUCCEEDED);
  fail(piece(job, 1));
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  machine.lease(piece(job, 2), 1);
  fail(piece(job, 3));
  // Running pieces continue, but waiting ones do not begin.
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  CAF_CHECK_EQUAL(row(piece(job, 4)).reason(), proto::PIECES_FAILED);
  machine.finish(piece(job, 2), 1, proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).state(), proto::FAILED);
  auto last = last_attempt(job);
  CAF_CHECK_EQUAL(last.error().message(),
                  "2 of 1500 pieces failed, at most 1 may; 1496 did not run");
  CAF_CHECK(!machine.retry(job).has_error());
  CAF_CHECK_EQUAL(row(job).attempt(), 2u);
  CAF_CHECK_EQUAL(row(piece(job, 0)).state(), proto::SUCCEEDED);
  for (uint32_t i = 0; i < 1'500; ++i)
    if (i != 0 && i != 2)
      run(piece(job, i), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).state(), proto::SUCCEEDED);
}

CAF_TEST(a cancelled job ends when its nodes have stopped its pieces) {
  auto job = submit(5);
  machine.lease(piece(job, 0), 1);
  CAF_CHECK_EQUAL(machine.cancel(job).state(), proto::LEASED);
  CAF_CHECK_EQUAL(row(piece(job, 1)).state(), proto::CANCELLED);
  CAF_CHECK(machine.retry(piece(job, 1)).has_error());
  machine.finish(piece(job, 0), 1, proto::FAILED);
  CAF_CHECK_EQUAL(row(piece(job, 0)).state(), proto::CANCELLED);
  CAF_CHECK_EQUAL(row(job).state(), proto::CANCELLED);
  // One piece alone may run again, without the others.
  CAF_CHECK(!machine.retry(piece(job, 1)).has_error());
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  run(piece(job, 1), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).state(), proto::FAILED);
}

CAF_TEST(a paused job starts nothing and goes on where it was) {
  auto job = submit(3);
  machine.lease(piece(job, 0), 1);
  hold(job, false);
  CAF_CHECK(!machine.lease(piece(job, 1), 1).granted());
  machine.finish(piece(job, 0), 1, proto::FAILED);
  machine.now_ms += 100'000;
  CAF_CHECK(!machine.wake(piece(job, 0)).queued());
  CAF_CHECK_GREATER(hold(job, true).task_class(), 0u);
  for (uint32_t i = 0; i < 3; ++i)
    run(piece(job, i), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(row(job).state(), proto::SUCCEEDED);
}

CAF_TEST(a piece whose memory grows changes its class and stays in its job) {
  for (auto format : {resources_format, tables_format}) {
    machine.start_over(format);
    machine.enrol("n1", 1);
    proto::TaskSpec spec;
    spec.set_kind("exec");
    spec.mutable_retry()->set_attempts(9);
    spec.mutable_split()->set_count(2);
    spec.mutable_exec()->mutable_resources()->set_ram_bytes(100u << 20);
    spec.mutable_exec()->mutable_resources()->set_ram_max_bytes(300u << 20);
    auto item = job_of(2, 0);
    item.set_spec(spec.SerializeAsString());
    item.set_ram_mib(112);
    auto job = machine.submit(item).id();
    auto hog = piece(job, 0);
    std::vector<uint64_t> granted;
    for (uint32_t attempt = 1; attempt <= 4; ++attempt) {
      granted.push_back(machine.lease(hog, attempt).ram_bytes() >> 20);
      auto end = test::machine::ending(hog, attempt, proto::FAILED);
      end.mutable_error()->set_code("out_of_memory");
      end.set_peak_memory_bytes(10 - attempt);
      machine.finish(end);
      machine.now_ms += 100'000;
      machine.wake(hog);
    }
    CAF_CHECK((granted == std::vector<uint64_t>{0, 200, 300, 300}));
    auto grown = row(hog).task_class();
    auto booked_mib = machine.read(
      [&](auto& view) { return get_class(view, grown)->ram_mib(); });
    // Earlier formats book memory in larger steps.
    CAF_CHECK(booked_mib == (format < dependencies_format ? 320 : 300));
    CAF_CHECK(row(job).job().largest().peak_memory_bytes() == 9);
    hold(job, false);
    CAF_CHECK(!machine.queued(hog));
    proto::Command resume;
    *resume.mutable_hold()->add_ids() = job;
    resume.mutable_hold()->set_resume(true);
    auto outcome = machine.run(resume);
    CAF_CHECK(std::ranges::count(outcome.ready(), grown,
                                 [](auto& x) { return x.task_class(); })
              == 1);
    machine.cancel(job);
    CAF_CHECK(row(hog).state() == proto::CANCELLED
              && row(job).state() == proto::CANCELLED);
  }
}

CAF_TEST(a pool has its limit whoever leases) {
  auto pooled = test::machine::item();
  auto& pool = *pooled.add_pools();
  pool.set_name("db");
  pool.set_places(2);
  pooled.set_lease_to_node("n1");
  pooled.set_lease_to_incarnation(1);
  std::vector<proto::TaskRef> ids;
  for (auto i = 0; i < 3; ++i)
    ids.push_back(machine.submit(pooled).id());
  CAF_CHECK(machine.lease(ids[0], 1).granted());
  CAF_CHECK(machine.lease(ids[1], 1).granted());
  CAF_CHECK(!machine.lease(ids[2], 1).granted());
  // The node has died, so its attempts take no places.
  machine.enrol("n1", 2);
  CAF_CHECK(machine.lease(ids[2], 1, "n1", 2).granted());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(whatever people do each piece succeeds once) {
  for (auto seed : test::slow_seeds(30)) {
    try {
      crowd{seed}.run();
    } catch (std::exception& e) {
      CAF_FAIL("seed " << seed << ": " << e.what());
    }
  }
}
