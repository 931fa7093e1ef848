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
                    const std::vector<proto::Flow>& flows) {
    test::demand(apply_retry(test::unwrap(plan_latest(id, flows))), "accepted");
    settle();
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
  CAF_CHECK(!apply_retry(test::unwrap(plan_latest(id, {chain("new")}))));
  CAF_CHECK(spec_of(id).flow().flow().jobs(1).task().text() == "old");
}

CAF_TEST(only a distributed job that is unchanged keeps its pieces) {
  auto x = flow();
  add(x, "a").set_split("2");
  auto id = start(x);
  auto piece = first_part(job(id, 0));
  work(piece, proto::SUCCEEDED);
  work(job(piece, 0), proto::FAILED);
  retry_latest(id, {x});
  CAF_CHECK(aut.row(job(id, 0)).job().waiting() == 1);
  work(job(piece, 0), proto::FAILED);
  x.mutable_jobs(0)->set_split("3");
  retry_latest(id, {x});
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
  auto x = flow();
  auto& sub = add(x, "sub");
  sub.clear_task();
  sub.set_flow("p/inner");
  auto id = start(x, {inner});
  auto a = first_part(job(id, 0));
  work(a, proto::SUCCEEDED);
  work(job(a, 0), proto::FAILED);
  inner.mutable_jobs(1)->mutable_task()->set_text("new");
  retry_latest(id, {x, inner});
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
