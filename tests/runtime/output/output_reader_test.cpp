// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/output_reader.hpp"

#include "tests/runtime/output/scripted_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

struct fixture : test::scripted_cluster {
  void open(output_order order) {
    reader.emplace(std::move(order));
    has_ended = false;
    failure.clear();
  }

  /// Passes a reply to the reader, and returns its output as text: data
  /// unchanged, headings in <>, and the sizes of gaps in [].
  std::string take(const proto::Reply& x) {
    auto step = reader->on_reply(x);
    has_ended = step.ends;
    failure = step.failure ? step.failure->message : "";
    paused += step.pause;
    std::string out;
    for (auto& y : step.items)
      if (y.what == output_item::kind::data)
        out += y.text;
      else if (y.what == output_item::kind::heading)
        out += '<' + y.text + '>';
      else if (y.what == output_item::kind::remark)
        remark = y.text;
      else
        out += '[' + std::to_string(y.missing_bytes) + ']';
    return out;
  }

  /// Reads until the output ends, for at most *steps* requests.
  std::string read(int steps = 10'000) {
    std::string out;
    for (; steps > 0 && !has_ended; --steps)
      out += take(answer(reader->next()));
    return out;
  }

  void expect_read(const std::string& wanted, int steps = 10'000) {
    auto got = read(steps);
    CAF_CHECK_EQUAL(got, wanted);
  }

  void expect_all(output_order order, const std::string& wanted) {
    open(std::move(order));
    expect_read(wanted);
    CAF_CHECK(has_ended);
  }

  /// Opens a reader that follows the output of task *n*.
  void follow(uint64_t n) {
    open({.name = id_of(n), .follow = follow_mode::task});
  }

  std::optional<output_reader> reader;
  bool has_ended = false;
  std::string failure;
  /// The last remark that the reader has made.
  std::string remark;
  /// The sum of the delays that the reader has asked for.
  std::chrono::milliseconds paused{0};
};

proto::Reply trigger_at(const std::string& where) {
  proto::Reply out;
  auto& row = *out.mutable_triggers()->add_triggers()->mutable_definition();
  row.mutable_trigger()->mutable_schedule()->set_where(where);
  return out;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(output_reader_tests, fixture)

CAF_TEST(the output of an ended task takes one question) {
  finish(1, "hello\n");
  expect_all({.name = "1.1.1"}, "hello\n");
  CAF_CHECK_EQUAL(questions, 1u);
  CAF_CHECK_EQUAL(failure, "");
}

CAF_TEST(a follower waits for the start and misses no attempt) {
  task(1);
  follow(1);
  expect_read("", 20);
  CAF_CHECK(reader->next().get().wait_ms() > 0);
  for (auto text : {"one\n", "two\n"}) {
    start(1, text);
    end(1, proto::WAITING);
  }
  auto& third = start(1, "thr");
  expect_read("one\n<attempt 2>two\n<attempt 3>thr", 20);
  third.text += "ee\n";
  end(1);
  expect_read("ee\n");
  CAF_CHECK(has_ended && failure.empty());
  CAF_CHECK_EQUAL(paused.count(), 0);
}

CAF_TEST(the kept end of a lost attempt repeats nothing) {
  auto& first = start(1, "a\nb\n");
  follow(1);
  expect_read("a\nb\n", 5);
  first = {"a\nb\nc\n", 4, false};
  expect_read("", 100);
  end(1, proto::WAITING, proto::NODE_GONE);
  finish(1, "again\n");
  expect_read("c\n[0]<attempt 2>again\n");
  CAF_CHECK(has_ended && failure.empty());
  CAF_CHECK_EQUAL(paused.count(), 0);
  expect_all({.name = "1.1.1", .attempt = 1}, "[2]b\nc\n[0]");
}

CAF_TEST(a follower goes on if nothing is kept) {
  auto& first = start(1, "a\n");
  follow(1);
  expect_read("a\n", 5);
  first.is_reachable = false;
  end(1, proto::WAITING, proto::LEASE_EXPIRED);
  expect_read("[0]", 20);
  finish(1, "b\n");
  expect_read("<attempt 2>b\n");
  CAF_CHECK(has_ended && failure.empty());
  expect_all({.name = "1.1.1", .attempt = 1}, "");
  CAF_CHECK_EQUAL(failure, "w is not connected");
}

CAF_TEST(a follower gives a node some time to connect again) {
  for (auto comes_back : {true, false}) {
    uint64_t n = comes_back ? 1 : 2;
    auto& output = start(n, "a\n");
    follow(n);
    expect_read("a\n", 5);
    output = {"a\nb\n", 0, false};
    end(n);
    expect_read("", 20);
    CAF_CHECK(!has_ended && paused.count() > 0);
    output.is_reachable = comes_back;
    expect_read(comes_back ? "b\n" : "");
    CAF_CHECK(has_ended);
    CAF_CHECK_EQUAL(failure.empty(), comes_back);
  }
}

CAF_TEST(an attempt that ends between two replies is read to its end) {
  auto& output = start(1, "a\n");
  output = {"a\n", 2, false};
  follow(1);
  expect_read("", 1);
  output = {"a\nb\n"};
  end(1);
  expect_read("a\nb\n");
}

CAF_TEST(an election is no end) {
  finish(1, "a\n");
  open({.name = "1.1.1"});
  take(refusal(ec::not_leader, "wait"));
  CAF_CHECK(!has_ended && failure == "wait");
  expect_read("a\n");
}

CAF_TEST(a job that never ran says why) {
  auto& job = task(1);
  job.set_state(proto::FAILED);
  job.set_attempt(1);
  job.add_attempts()->set_number(1);
  job.mutable_error()->set_message("no value for x");
  for (auto mode : {follow_mode::no, follow_mode::task}) {
    expect_all({.name = "1.1.1", .follow = mode}, "");
    CAF_CHECK_EQUAL(
      failure, "task 1.1.1 never ran, so it has no output: no value for x");
  }
}

CAF_TEST(a tail reads only the end) {
  finish(1, std::string(8 << 20, '\n') + "x\ny\nz");
  expect_all({.name = "1.1.1", .tail = 2}, "y\nz");
  CAF_CHECK_LESS(bytes_read, 200'000u);
  expect_all({.name = "1.1.1", .tail = 0}, "");
  finish(2, "a\nb\nc\nd\n") = {"a\nb\nc\nd\n", 4, false};
  expect_all({.name = "1.1.2", .tail = 1}, "d\n");
  expect_all({.name = "1.1.2", .tail = 3}, "[0]c\nd\n");
}

CAF_TEST(a tail is found with windows of any size) {
  std::string text = "\none\n\nthree\nfour\n";
  std::vector<uint64_t> starts{17, 12, 6, 5, 1, 0, 0};
  finish(1, text);
  for (uint32_t window = 1; window < 20; ++window)
    for (uint64_t lines = 0; lines < starts.size(); ++lines) {
      tail_search search{lines, window};
      proto::Request x;
      x.mutable_log()->set_id("1.1.1");
      std::optional<tail_search::start> found;
      while (!found) {
        search.ask(*x.mutable_log());
        found = search.on_reply(answer(x).log());
      }
      CAF_CHECK_EQUAL(found->offset, starts[lines]);
      CAF_CHECK(!found->is_after_gap);
    }
}

CAF_TEST(a followed tail has all of later attempts) {
  start(1, "a\nb\n");
  open({.name = "1.1.1", .follow = follow_mode::task, .tail = 1});
  expect_read("b\n", 10);
  end(1, proto::WAITING);
  finish(1, "c\nd\n");
  expect_read("<attempt 2>c\nd\n");
}

CAF_TEST(pieces come in their order whenever they run) {
  add_parts(1, 2, 3, false);
  add_piece(1, 2, 0);
  add_piece(1, 3, 1);
  finish(3, "second\n");
  expect_all({.name = "1.1.1"}, "<piece 1>second\n");
  follow(1);
  expect_read("", 20);
  start(2, "first\n");
  expect_read("<piece 0>first\n", 20);
  end(2);
  expect_read("<piece 1>second\n", 20);
  CAF_CHECK(!has_ended);
  add_piece(1, 4, 2);
  finish(4, "third\n");
  expect_read("<piece 2>third\n");
  CAF_CHECK(has_ended && failure.empty());
  expect_all({.name = "1.1.1", .attempt = 1}, "");
  CAF_CHECK(failure.starts_with("each piece of task 1.1.1 has its own"));
}

CAF_TEST(a follower ends with a job whose other pieces never begin) {
  add_parts(1, 2, 5'000, false);
  std::string all;
  for (uint32_t i = 0; i < 250; ++i) {
    add_piece(1, 2 + i, i);
    finish(2 + i, "x");
    all += "<piece " + std::to_string(i) + ">x";
  }
  follow(1);
  expect_read(all, 300);
  task(1).set_state(proto::FAILED);
  expect_read("");
  CAF_CHECK(has_ended);
}

CAF_TEST(a run shows its jobs and goes past what is missing) {
  add_parts(1, 2, 4, true);
  add_job(1, 2, "fetch");
  add_job(1, 3, "quiet");
  add_job(1, 4, "price");
  add_job(1, 5, "post");
  finish(2, "lost").is_reachable = false;
  finish(3, "");
  add_parts(4, 6, 1, false);
  add_piece(4, 6, 0);
  finish(6, "p\n");
  expect_all({.name = "1.1.1"}, "<fetch>[0]<price, piece 0>p\n");
  CAF_CHECK_EQUAL(failure, "the output of 1 task is incomplete");
  expect_all({.name = "1.1.1/price/0"}, "p\n");
}

CAF_TEST(a trigger stands for its last run that began) {
  add_parts(1, 2, 1, true);
  add_job(1, 2, "task");
  finish(2, "done\n");
  open({.name = "p/t"});
  take(trigger_at(""));
  CAF_CHECK(reader->next().list().trigger() == "p/t");
  proto::Reply runs;
  runs.mutable_list()->add_tasks()->set_state(proto::SKIPPED);
  *runs.mutable_list()->add_tasks() = task(1);
  take(runs);
  CAF_CHECK_EQUAL(remark, "run 1.1.1 of p/t is running");
  expect_read("done\n");
  open({.name = "p/t", .node = "w"});
  take(trigger_at(""));
  CAF_CHECK(has_ended && failure.starts_with("the cluster starts p/t"));
}

CAF_TEST(of the nodes of a trigger one that failed is asked) {
  open({.name = "p/t"});
  take(trigger_at("every-node"));
  proto::Reply firings;
  firings.mutable_firings()->add_firings(); // A missed firing.
  auto& last = *firings.mutable_firings()->add_firings();
  last.add_nodes()->set_node("a");
  last.add_nodes()->set_node("b");
  last.mutable_nodes(1)->set_state(proto::FAILED);
  take(firings);
  finish(1, "oops\n");
  proto::Reply runs;
  *runs.mutable_list()->add_tasks() = task(1);
  CAF_CHECK(reader->next().node_tasks().node() == "b");
  take(runs);
  auto log_request = reader->next();
  CAF_CHECK_EQUAL(log_request.node_tasks().node(), "b");
  auto text = take(answer(request_in(log_request.node_tasks())));
  CAF_CHECK_EQUAL(text, "oops\n");
}

CAF_TEST(a job that could not start says why) {
  add_parts(1, 2, 2, true);
  add_job(1, 2, "a");
  add_job(1, 3, "b");
  finish(2, "one\n");
  task(3).set_state(proto::FAILED);
  task(3).set_cause("a has no result");
  task(1).set_state(proto::FAILED);
  open({.name = "1.1.1"});
  std::string gaps;
  for (output_step step; !step.ends;)
    for (step = reader->on_reply(answer(reader->next())); auto& x : step.items)
      if (x.what == output_item::kind::gap)
        gaps += x.text;
  CAF_CHECK(gaps.ends_with("b never ran: a has no result"));
}

CAF_TEST(names are checked) {
  for (auto name : {"1.1.1", "1.1.1/a/5", "p/t", "p/t/a/5"})
    CAF_CHECK(check_output_name(name));
  for (auto name : {"", "1.1", "p", "p/", "/t", "1.1.1//a", "p/t\n", "p/\xff"})
    CAF_CHECK(!check_output_name(name));
}

CAF_TEST_FIXTURE_SCOPE_END()
