// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/task_path.hpp"

#include "runtime/names/name_finder.hpp"
#include "runtime/names/named_request.hpp"
#include "tests/runtime/output/scripted_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// The run 1.1.1 has the jobs fetch, sub and post. The flow of sub has the job
/// price, with ten million pieces.
struct fixture : test::scripted_cluster {
  fixture() {
    add_parts(1, 2, 3, true);
    add_job(1, 2, "fetch");
    finish(2, "");
    add_job(1, 3, "sub");
    add_job(1, 4, "post");
    add_parts(3, 5, 1, true);
    add_job(3, 5, "price");
    add_parts(5, 100, 10'000'000, false);
    task(5).mutable_pieces()->set_succeeded(9'000'000);
    add_piece(5, 9'000'100, 9'000'000);
  }

  /// Checks that resolving *path* gives *wanted*: a task id or an error
  /// message.
  void expect_found(const std::string& path, const std::string& wanted) {
    questions = 0;
    auto finder = find_paths({path});
    while (!finder.is_done())
      finder.on_reply(answer(finder.next()));
    auto& id = finder.answer().front();
    auto got = id ? id.value() : id.error().message;
    CAF_CHECK_EQUAL(got, wanted);
  }

  proto::Reply ask(const proto::Request& x) {
    CAF_REQUIRE(has_task_names(x));
    named_request request{x};
    auto manager = resolve_names(request.next());
    while (!manager.is_done())
      manager.on_reply(answer(manager.next()));
    auto reply = request.on_reply(manager.answer());
    if (!reply)
      reply = request.on_reply(answer(request.next()));
    return reply.value_or(proto::Reply{});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(task_path_tests, fixture)

CAF_TEST(a path costs no more for many pieces) {
  expect_found("1.1.7", "1.1.7");
  CAF_CHECK_EQUAL(questions, 0u);
  expect_found("1.1.1/post", "1.1.4");
  expect_found("1.1.5/0", "1.1.100");
  expect_found("1.1.3/7", "1.1.107");
  expect_found("1.1.1/sub/price/8999999", "1.1.9000099");
  CAF_CHECK_EQUAL(questions, 5u);
  expect_found("1.1.5/9000000", "1.1.9000100");
}

CAF_TEST(a wrong path says which part is wrong) {
  expect_found("1.1.9/a", "no task 1.1.9");
  expect_found("1.1.1/pots",
               "the run 1.1.1 has no job 'pots'; did you mean 'post'?");
  expect_found("1.1.1/fetch/0", "task 1.1.1/fetch is not split into pieces");
  expect_found("1.1.1/post/0", "job 1.1.1/post has not started");
  expect_found("1.1.2/a", "task 1.1.2 is not a run of a flow");
  task(8).clear_product();
  expect_found("1.1.8/a", "task 1.1.8 is in another product");
  expect_found("1.1.5/a", "job 1.1.5 has no piece 'a'; its pieces have "
                          "numbers, counted from 0");
  expect_found("1.1.5/9000001", "piece 9000001 of 1.1.5 has not started");
  for (std::string n : {"10000000", "4294967296"})
    expect_found("1.1.5/" + n, "job 1.1.5 has no piece " + n
                                 + "; it has 10000000, counted from 0");
}

CAF_TEST(a name replaces the number of a piece) {
  add_parts(4, 20, 3, false);
  task(4).mutable_pieces()->set_undecided(1);
  add_piece(4, 20, 0);
  task(20).set_piece_name("2");
  add_piece(4, 22, 2);
  task(22).set_piece_name("Köln");
  CAF_CHECK(check_task_path("1.1.1/post/Köln"));
  expect_found("1.1.1/post/Köln", "1.1.22");
  expect_found("1.1.1/post/2", "1.1.20");
  expect_found("1.1.4/0", "job 1.1.4 has no piece '0' yet; 1 of its pieces "
                          "has not had a turn");
  task(4).mutable_pieces()->set_undecided(0);
  expect_found("1.1.4/0", "job 1.1.4 has no piece '0'; 'coppice tasks --of "
                          "1.1.4' lists its pieces");
}

CAF_TEST(a request may wait for a piece until its job has ended) {
  proto::Request x;
  x.mutable_get()->add_ids("1.1.1/post/3");
  CAF_CHECK(ask(x).get().items(0).has_error());
  x.mutable_get()->set_wait_ms(1);
  auto item = ask(x).get().items(0);
  CAF_CHECK(!item.has_error() && item.task().state() == proto::WAITING);
  CAF_CHECK_EQUAL(item.task().id(), "1.1.1/post/3");
  task(4).set_state(proto::SKIPPED);
  item = ask(x).get().items(0);
  CAF_CHECK_EQUAL(item.error().message(), "job 1.1.1/post never ran");
}

CAF_TEST(a job is found on a later page) {
  add_parts(10'000, 10'001, 2'500, true);
  for (uint64_t i = 1; i <= 2'500; ++i)
    add_job(10'000, 10'000 + i, "j" + std::to_string(i));
  expect_found("1.1.10000/j1500", "1.1.11500");
  CAF_CHECK_EQUAL(questions, 3u);
}

CAF_TEST(a request refuses each path by itself if it has items) {
  proto::Request x;
  for (auto id : {"1.1.1/post", "1.1.1/nothing", "1.1.2"})
    x.mutable_get()->add_ids(id);
  auto reply = ask(x);
  CAF_REQUIRE_EQUAL(reply.get().items_size(), 3);
  CAF_CHECK_EQUAL(reply.get().items(0).task().id(), "1.1.4");
  CAF_CHECK_EQUAL(reply.get().items(1).error().message(),
                  "the run 1.1.1 has no job 'nothing'");
  CAF_CHECK_EQUAL(reply.get().items(2).task().id(), "1.1.2");
  x.mutable_list()->set_of("1.1.1/sub");
  reply = ask(x);
  CAF_REQUIRE_EQUAL(reply.list().tasks_size(), 1);
  CAF_CHECK_EQUAL(reply.list().tasks(0).name(), "price");
  x.mutable_list()->set_after("1.1.1/nothing");
  CAF_CHECK(ask(x).error().code() == static_cast<uint32_t>(ec::not_found));
  x.mutable_explain()->set_id("1.1.1");
  CAF_CHECK(!has_task_names(x));
}

CAF_TEST_FIXTURE_SCOPE_END()
