// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_retries.hpp"

#include "runtime/trigger/run_renewal.hpp"
#include "tests/planning/run_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct fixture : test::run_fixture {
  /// Returns a flow of two consecutive jobs. The second job's payload is
  /// *text*.
  static proto::Flow chain(const std::string& text) {
    auto x = flow();
    add(x, "a");
    add(x, "b", {"a"}).mutable_task()->set_text(text);
    return x;
  }

  static proto::TaskSpec run_with_key(const proto::Flow& x) {
    auto out = test::unwrap(start_flow(x, {}, {1'700'000'000}, nullptr));
    out.set_idempotency_key("k");
    return out;
  }

  /// Returns a run whose second job has failed.
  proto::TaskRef failed_run() {
    auto id = submit(run_with_key(chain("old")));
    work(job(id, 0), proto::SUCCEEDED);
    work(job(id, 1), proto::FAILED);
    return id;
  }

  void retry_latest(const proto::TaskRef& id,
                    const std::vector<proto::Flow>& flows,
                    const proto::RetryLatestRequest& told = {}) {
    test::demand(apply_retry(test::unwrap(plan_latest(id, flows, told))),
                 "accepted");
    settle();
  }

  static proto::RetryLatestRequest from(const std::string& name) {
    proto::RetryLatestRequest out;
    out.add_jobs(name);
    return out;
  }

  static proto::RetryLatestRequest keeping(const std::string& name) {
    proto::RetryLatestRequest out;
    out.add_reuse(name);
    return out;
  }

  /// Returns the end of the refusal of a retry; empty if there is none.
  std::string objection(const proto::TaskRef& id,
                        const std::vector<proto::Flow>& flows,
                        const proto::RetryLatestRequest& told = {}) const {
    auto planned = plan_latest(id, flows, told);
    auto text = planned ? ": " : planned.error().message;
    return text.substr(text.find(": ") + 2);
  }

  static proto::Flow around(const proto::Flow& inner) {
    auto x = flow();
    auto& sub = add(x, "sub");
    sub.clear_task();
    sub.set_flow(inner.name());
    return x;
  }

  /// Returns whether a retry with --latest is refused with *why* in the error.
  bool refuses(const proto::TaskRef& id, const std::string& why) const {
    auto planned = plan_latest(id, {chain("new")});
    return !planned && planned.error().message.find(why) != std::string::npos;
  }

  proto::TaskRef first_part(proto::TaskRef id) const {
    id.set_sequence(aut.row(id).job().first());
    return id;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(run_retries_tests, fixture)

CAF_TEST(what is not up to date runs with the corrected text) {
  auto id = failed_run();
  auto command = test::unwrap(plan_latest(id, {chain("new")}));
  CAF_CHECK(apply_retry(command));
  change_leader();
  settle();
  CAF_CHECK(spec_of(job(id, 1)).text() == "new");
  CAF_CHECK(state(job(id, 0)) == proto::SUCCEEDED);
  CAF_MESSAGE("a repetition changes nothing, now or later");
  CAF_CHECK(!apply_retry(command));
  work(job(id, 1), proto::FAILED);
  CAF_CHECK(!apply_retry(command));
  CAF_CHECK(state(id) == proto::FAILED);
}

CAF_TEST(the key still names the run and goes with it) {
  auto id = failed_run();
  retry_latest(id, {chain("new")});
  work(job(id, 1), proto::SUCCEEDED);
  CAF_CHECK(submit(run_with_key(chain("old"))).sequence() == id.sequence());
  proto::Command forget;
  *forget.mutable_forget()->add_ids() = id;
  run(forget);
  CAF_CHECK(submit(run_with_key(chain("old"))).sequence() != id.sequence());
}

CAF_TEST(a refused retry keeps the old definition) {
  auto id = submit(run_with_key(chain("old")));
  CAF_CHECK(refuses(id, "has not ended"));
  CAF_CHECK(refuses(job(id, 0), "use --latest with 1.1.1"));
  work(job(id, 0), proto::SUCCEEDED);
  work(job(id, 1), proto::SUCCEEDED);
  auto command = test::unwrap(plan_latest(id, {chain("new")}, keeping("b")));
  command.clear_rechecks();
  CAF_CHECK(!apply_retry(command));
  CAF_CHECK(spec_of(id).flow().flow().jobs(1).task().text() == "old");
}

CAF_TEST(a finished job that has changed must be named) {
  auto id = failed_run();
  auto x = chain("new");
  x.mutable_jobs(0)->mutable_task()->set_weight(2);
  CAF_CHECK_EQUAL(objection(id, {x}), "");
  x.mutable_jobs(0)->mutable_task()->set_text("other");
  CAF_CHECK_EQUAL(objection(id, {x}),
                  "the job 'a' has finished, but its 'text' has changed; add "
                  "--from a to run it again, or --reuse a to keep its results");
  CAF_CHECK_EQUAL(objection(id, {x}, keeping("c")), "it has no job 'c'");
  CAF_CHECK(!objection(id, {x}, keeping("b")).empty());
  CAF_CHECK_EQUAL(objection(id, {x}, from("a")), "");
  CAF_CHECK_EQUAL(objection(id, {x}, keeping("*")), "");
  retry_latest(id, {x}, keeping("a"));
  work(job(id, 1), proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
  CAF_CHECK(aut.row(job(id, 0)).attempt() == 1);
}

CAF_TEST(a changed job that runs again anyway need not be named) {
  auto id = start(chain("old"));
  work(job(id, 0), proto::SUCCEEDED);
  work(job(id, 1), proto::SUCCEEDED);
  auto told = from("a");
  told.set_how(proto::ONLY_THESE);
  CAF_CHECK(objection(id, {chain("new")}, told).contains("--only b"));
  retry_latest(id, {chain("new")}, from("a"));
  work(job(id, 0), proto::SUCCEEDED);
  CAF_CHECK(spec_of(job(id, 1)).text() == "new");
}

CAF_TEST(a run that has succeeded can be retried and repeats nothing) {
  auto id = start(chain("old"));
  work(job(id, 0), proto::SUCCEEDED);
  work(job(id, 1), proto::SUCCEEDED);
  retry_latest(id, {chain("old")});
  CAF_CHECK(state(id) == proto::SUCCEEDED && aut.row(id).attempt() == 2);
  CAF_CHECK(aut.row(job(id, 1)).attempt() == 1);
}

CAF_TEST(a tolerated failure and an unmet condition count as finished) {
  auto x = flow();
  add(x, "a").set_may_fail(true);
  add(x, "b").add_when("1 == 2");
  auto id = start(x);
  work(job(id, 0), proto::FAILED);
  x.mutable_jobs(1)->mutable_task()->set_text("new");
  CAF_CHECK_EQUAL(objection(id, {x}), "");
  x.mutable_jobs(1)->clear_when();
  CAF_CHECK(objection(id, {x}).contains("'b' has finished, but its condition"));
  x.mutable_jobs(0)->mutable_task()->set_text("new");
  CAF_CHECK(objection(id, {x}).contains("In all, 2 such jobs"));
}

CAF_TEST(a job with reuse is checked again together with its nested run) {
  auto inner = chain("old");
  inner.set_name("p/inner");
  auto id = start(around(inner), {inner});
  auto a = first_part(job(id, 0));
  work(a, proto::SUCCEEDED);
  work(job(a, 0), proto::SUCCEEDED);
  auto& task = *inner.mutable_jobs(1)->mutable_task();
  task.set_kind("exec");
  task.mutable_exec()->add_argv("true");
  task.mutable_exec()->mutable_files()->add_outputs("out");
  task.set_reuse(true);
  CAF_REQUIRE(
    apply_retry(test::unwrap(plan_latest(id, {around(inner), inner}))));
  CAF_CHECK(aut.row(job(id, 0)).wish() == proto::GO_ON);
  CAF_CHECK(aut.row(a).wish() == proto::NO_WISH);
  CAF_CHECK(aut.row(job(a, 0)).wish() == proto::GO_ON);
}

CAF_TEST(a distributed job that has changed keeps its pieces only on request) {
  auto x = flow();
  add(x, "a").set_split("2");
  auto id = start(x);
  auto piece = first_part(job(id, 0));
  work(piece, proto::SUCCEEDED);
  work(job(piece, 0), proto::FAILED);
  retry_latest(id, {x});
  CAF_CHECK(aut.row(job(id, 0)).job().waiting() == 1);
  work(job(piece, 0), proto::FAILED);
  x.mutable_jobs(0)->mutable_task()->set_text("new");
  CAF_CHECK(objection(id, {x}).contains("has finished some work"));
  retry_latest(id, {x}, keeping("a"));
  CAF_CHECK(aut.row(job(id, 0)).job().waiting() == 1);
  work(job(piece, 0), proto::FAILED);
  x.mutable_jobs(0)->set_split("3");
  CAF_CHECK(objection(id, {x}, keeping("*")).ends_with("to run it again"));
  retry_latest(id, {x}, from("a"));
  CAF_CHECK(aut.row(job(id, 0)).job().waiting() == 3);
  CAF_CHECK(first_part(job(id, 0)).sequence() != piece.sequence());
}

CAF_TEST(a job that runs during the retry of another is not repeated) {
  auto x = flow();
  add(x, "long");
  add(x, "short");
  auto id = start(x);
  lease(job(id, 0));
  work(job(id, 1), proto::FAILED);
  retry(id, {1}, proto::AND_BEHIND);
  finish(job(id, 0), proto::SUCCEEDED);
  settle();
  work(job(id, 1), proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
}

CAF_TEST(a piece that has succeeded runs again with the jobs after it) {
  auto x = flow();
  add(x, "a").set_split("2");
  add(x, "b", {"a"});
  auto id = start(x);
  auto first = first_part(job(id, 0));
  auto second = job(first, 0);
  auto rerun = [&](const std::string& name) {
    proto::RetryRequest request;
    request.add_ids("1.1.1");
    request.add_jobs(name);
    std::optional<result<proto::RetryCommand>> planned;
    aut.read([&](const table_view& view) {
      planned = plan_retry(view, request);
      return 0;
    });
    auto is_accepted = *planned && apply_retry(planned->value());
    settle();
    return is_accepted;
  };
  work(second, proto::SUCCEEDED);
  CAF_CHECK(!rerun("a/0") && !rerun("a/2") && !rerun("a/x") && !rerun("b/0"));
  CAF_MESSAGE("while its job runs");
  CAF_CHECK(rerun("a/1"));
  for (auto& task : {first, second, job(id, 1)})
    work(task, proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
  CAF_MESSAGE("after its run has ended");
  CAF_CHECK(rerun("a/1"));
  for (auto& task : {second, job(id, 1)})
    work(task, proto::SUCCEEDED);
  CAF_CHECK(state(id) == proto::SUCCEEDED);
  CAF_CHECK(aut.row(first).attempt() == 1 && aut.row(second).attempt() == 3);
}

CAF_TEST(a nested run goes on with its corrected jobs) {
  auto inner = chain("old");
  inner.set_name("p/inner");
  auto x = around(inner);
  auto id = start(x, {inner});
  auto a = first_part(job(id, 0));
  work(a, proto::SUCCEEDED);
  work(job(a, 0), proto::FAILED);
  inner.mutable_jobs(1)->mutable_task()->set_text("new");
  CAF_CHECK_EQUAL(objection(id, {x, inner}), "");
  inner.mutable_jobs(0)->mutable_task()->set_text("new");
  CAF_CHECK(objection(id, {x, inner})
              .contains("--from sub to run it again, or --reuse sub/a"));
  CAF_CHECK_EQUAL(objection(id, {x, inner}, keeping("sub")), "");
  retry_latest(id, {x, inner}, keeping("sub/a"));
  CAF_CHECK(state(a) == proto::SUCCEEDED);
  CAF_CHECK(spec_of(job(a, 0)).text() == "new");
}

CAF_TEST(a retried job names the definition of its run) {
  auto id = failed_run();
  proto::RetryReply reply;
  reply.add_items()->set_id(to_string(test::machine::key(job(id, 1))));
  reply.add_items()->set_id("1.1.99");
  aut.read([&](const table_view& view) {
    add_origins(view, reply);
    return 0;
  });
  auto& origin = reply.items(0).origin();
  CAF_CHECK(origin.run() == "1.1.1" && origin.flow() == "p/f");
  CAF_CHECK(origin.digest() == digest_of(spec_of(id).flow()));
  CAF_CHECK(!reply.items(1).has_origin());
}

CAF_TEST_FIXTURE_SCOPE_END()
