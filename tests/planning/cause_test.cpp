// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests the failure causes that are reported for tasks, distributed jobs and
// runs.

#include "runtime/lease/attempt_end.hpp"
#include "runtime/output/output_end.hpp"
#include "runtime/request/request_rules.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/task_query.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/tables/formats.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct cause_fixture : run_fixture {
  using run_fixture::run_fixture;

  /// Lets the next attempt of a task end with exit status 1.
  void crash(const proto::TaskRef& id, const std::string& line = "no price") {
    aut.now_ms += 100'000;
    aut.wake(id);
    demand(lease(id), "the task waits");
    proto::Command command;
    auto& x = *command.mutable_finish()->add_items();
    x = machine::ending(id, aut.row(id).attempt(), proto::FAILED);
    x.MergeFrom(failed("exit_1", "the command ended with exit status 1"));
    x.set_exit_status(1);
    x.mutable_output()->set_line(line);
    x.mutable_output()->set_data(line);
    x.mutable_output()->set_size(line.size());
    run(command);
    settle();
  }

  proto::TaskRef submit_task(uint32_t attempts, uint32_t pieces = 0) {
    proto::TaskSpec spec;
    spec.set_kind("noop");
    spec.mutable_retry()->set_attempts(attempts);
    if (pieces > 0) {
      spec.mutable_split()->set_count(pieces);
      spec.mutable_split()->set_max_failed(std::to_string(pieces - 1));
    }
    return submit(spec);
  }

  proto::Task task(const proto::TaskRef& id) const {
    return aut.read([&](const table_view& view) {
      return unwrap(read_task(view, machine::key(id), true));
    });
  }

  proto::TaskRef piece(proto::TaskRef whole, uint32_t number) const {
    return machine::ref(
      parts_of(machine::key(whole), aut.row(whole)).at(number));
  }

  size_t kept_outputs(const proto::TaskRef& id) const {
    size_t n = 0;
    for (auto& x : aut.attempts(id))
      n += x.output().data().empty() ? 0 : 1;
    return n;
  }

  /// Returns the ids that `tasks --failed` lists, reading one task per page.
  std::string failed_ids(int64_t oldest = 0) const {
    proto::ListRequest what;
    unwrap(select_failed(what));
    what.set_limit(1);
    std::string out;
    for (submission after;;) {
      auto page = aut.read([&](const table_view& view) {
        proto::ListReply x;
        list_newest_tasks(view, what, after, oldest, [](auto&, auto&) {}, x);
        return x;
      });
      for (auto& x : page.tasks())
        out += x.id() + ' ';
      if (page.next().empty())
        return out;
      after = {page.next_ms(), unwrap(parse_task_id(page.next()))};
    }
  }

  /// Starts a run in whose second job piece 2 fails first, and then piece 0.
  proto::TaskRef fail_in_pieces() {
    auto x = flow();
    add(x, "load");
    add(x, "price").set_split("3");
    auto id = start(x);
    work(job(id, 0), proto::SUCCEEDED);
    auto first = piece(job(id, 1), 0);
    demand(lease(first), "the piece waits");
    crash(piece(job(id, 1), 2));
    finish(first, proto::FAILED);
    settle();
    return id;
  }
};

} // namespace

CAF_TEST(a run names the piece that failed first) {
  cause_fixture x;
  auto id = x.fail_in_pieces();
  auto run = x.task(id);
  CAF_CHECK_EQUAL(run.cause(), "price, piece 2, on n1, exit 1: no price");
  CAF_CHECK_EQUAL(run.cause_path(), "1.1.1/price/2");
  CAF_CHECK_EQUAL(run.error().code(), "job_failed");
  auto job = x.task(x.job(id, 1));
  CAF_CHECK_EQUAL(job.cause(), "piece 2, on n1, exit 1: no price");
  CAF_CHECK_EQUAL(job.cause_id(), run.cause_id());
  CAF_CHECK(x.task(x.job(id, 0)).cause().empty());
}

CAF_TEST(a run of an older format has a cause and stores none) {
  cause_fixture x{deploys_format};
  auto id = x.fail_in_pieces();
  auto run = x.task(id);
  CAF_CHECK_EQUAL(run.cause(), "price, piece 0, on n1, it did not say why");
  CAF_CHECK(!run.attempts(0).has_cause());
  CAF_CHECK(!x.aut.attempts(x.piece(x.job(id, 1), 2)).at(0).has_output());
}

CAF_TEST(a cause leads through nested flows) {
  cause_fixture x;
  auto inner = x.flow();
  inner.set_name("p/inner");
  x.add(inner, "deep");
  auto outer = x.flow();
  auto& call = x.add(outer, "call");
  call.clear_task();
  call.set_flow("p/inner");
  auto id = x.start(outer, {inner});
  x.crash(x.piece(x.job(id, 0), 0));
  auto run = x.task(id);
  CAF_CHECK_EQUAL(run.cause(), "call, deep, on n1, exit 1: no price");
  CAF_CHECK_EQUAL(run.cause_path(), "1.1.1/call/deep");
}

CAF_TEST(nobody has cancelled the jobs of a run that timed out) {
  cause_fixture x;
  auto flow = x.flow();
  flow.mutable_timeout()->set_seconds(60);
  x.add(flow, "slow");
  x.add(flow, "next", {"slow"});
  auto id = x.start(flow);
  x.lease(x.job(id, 0));
  x.pass(61'000);
  x.finish(x.job(id, 0), proto::CANCELLED);
  x.settle();
  auto run = x.task(id);
  CAF_CHECK_EQUAL(run.cause(), "slow, on n1, the run timed out after 1m");
  auto slow = x.task(x.job(id, 0));
  CAF_CHECK_EQUAL(slow.cause(), "on n1, the run timed out after 1m");
  auto next = x.task(x.job(id, 1));
  CAF_CHECK(next.reason() != proto::CANCEL_REQUESTED || !next.cause().empty());
}

CAF_TEST(a timeout does not hide a failure before it) {
  cause_fixture x;
  auto flow = x.flow();
  flow.mutable_timeout()->set_seconds(600);
  x.add(flow, "slow");
  x.add(flow, "bad");
  auto id = x.start(flow);
  x.crash(x.job(id, 1));
  x.pass(600'000);
  auto run = x.task(id);
  CAF_CHECK_EQUAL(
    run.cause(),
    "bad, on n1, exit 1: no price; then the run timed out after 10m");
  auto slow = x.task(x.job(id, 0));
  CAF_CHECK(slow.cause().ends_with("before this job began"));
}

CAF_TEST(what a user cancels has no cause) {
  cause_fixture x;
  auto flow = x.flow();
  x.add(flow, "a");
  auto id = x.start(flow);
  x.cancel(id);
  CAF_CHECK(x.task(id).cause().empty() && x.task(x.job(id, 0)).cause().empty());
  CAF_CHECK(x.failed_ids().empty());
}

CAF_TEST(a task keeps the output of its last attempts and shows ten) {
  for (auto [format, kept] :
       {std::pair{lasting_changes_format, 10U}, {tables_format, 100U}}) {
    cause_fixture x{format};
    auto id = x.submit_task(kept + 2);
    for (auto i = 0U; i < kept + 2; ++i)
      x.crash(id);
    CAF_CHECK(x.kept_outputs(id) == kept);
    CAF_CHECK(x.aut.attempts(id).front().output().line() == "no price");
    auto task = x.task(id);
    CAF_CHECK(task.attempts(task.attempts_size() - 11).output().data().empty());
    CAF_CHECK(task.attempts(task.attempts_size() - 10).output().data()
              == "no price");
  }
}

CAF_TEST(a job in which everything fails keeps a bounded amount) {
  cause_fixture x;
  auto id = x.submit_task(2, 120);
  x.aut.edit([&](table_view& view) {
    auto row = *get_task(view, machine::key(id));
    row.mutable_job()->set_log_bytes(max_log_bytes
                                     - 5 * std::string{"no price"}.size());
    put_task(view, machine::key(id), row);
  });
  size_t kept = 0;
  for (auto round = 0; round < 2; ++round)
    for (uint32_t i = 0; i < 120; ++i)
      x.crash(x.piece(id, i));
  for (uint32_t i = 0; i < 120; ++i)
    kept += x.kept_outputs(x.piece(id, i));
  CAF_CHECK_EQUAL(kept, 205u);
  CAF_CHECK(x.kept_outputs(x.piece(id, 0)) == 2);
  auto last = x.task(x.piece(id, 119));
  CAF_CHECK_EQUAL(last.cause(), "on n1, exit 1: no price");
}

CAF_TEST(
  failures are listed by their end also if they are older than the list) {
  cause_fixture x{deploys_format};
  auto a = x.submit_task(1);
  auto b = x.submit_task(1);
  auto c = x.submit_task(1);
  x.crash(c);
  x.crash(a);
  CAF_CHECK(x.failed_ids() == "1.1.3 1.1.1 ");
  x.aut.raise_format(causes_format);
  x.crash(b);
  CAF_CHECK(x.failed_ids() == "1.1.2 1.1.1 1.1.3 ");
  CAF_CHECK(x.failed_ids(x.aut.now_ms - 100'000) == "1.1.2 1.1.1 ");
  x.aut.retry(c);
  x.aut.forget({a}, 0);
  CAF_CHECK(x.failed_ids() == "1.1.2 ");
  x.crash(c);
  CAF_CHECK(x.failed_ids() == "1.1.3 1.1.2 ");
}
