// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/piece_query.hpp"

#include "storage/query/file_query.hpp"
#include "storage/query/task_query.hpp"
#include "tests/storage/turns_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct piece_query_case : test::turns_fixture {
  static std::string text(const ref& id) {
    return to_string(test::machine::key(id));
  }

  proto::Task shown(const ref& id) const {
    return machine.read([&](auto& view) {
      return read_task(view, test::machine::key(id), false).value();
    });
  }

  /// Returns the id of the piece that a path calls *name*, if there is one.
  std::string found(const ref& job, const std::string& name) const {
    proto::ListRequest what;
    what.set_of(text(job));
    what.set_piece(name);
    return machine.read([&](auto& view) {
      proto::ListReply out;
      list_tasks(view, what, {}, [](auto&, auto&) {}, out);
      std::string ids;
      for (auto& x : out.tasks())
        ids += x.id();
      return ids;
    });
  }

  std::string output_folders(const ref& job) const {
    proto::OutputsRequest what;
    what.set_id(text(job));
    auto reply = machine.read(
      [&](auto& view) { return find_outputs(view, what).value(); });
    std::string out;
    for (auto& x : reply.parts())
      out += x.name() + '/';
    return out;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(piece_query_tests, piece_query_case)

CAF_TEST(a piece goes by its name even if that is a number) {
  auto job = begin_job(0, 4);
  auto digits = turn(1);
  digits.set_name("0");
  auto unnamed = turn(2);
  unnamed.clear_name();
  decide(job, {turn(0), digits, unnamed});
  CAF_CHECK_EQUAL(shown(job).pieces().undecided(), 1u);
  CAF_CHECK_EQUAL(found(job, "s0"), text(piece(job, 0)));
  CAF_CHECK_EQUAL(found(job, "0"), text(piece(job, 1)));
  CAF_CHECK_EQUAL(found(job, "2"), text(piece(job, 2)));
  for (auto name : {"1", "3", "4", "s3"})
    CAF_CHECK_EQUAL(found(job, name), "");
  finish(piece(job, 0), proto::FAILED);
  auto failed = shown(job);
  CAF_CHECK(failed.cause().starts_with("piece s0, on n1"));
  CAF_CHECK_EQUAL(failed.cause_path(), text(job) + "/s0");
}

CAF_TEST(reused pieces have outputs and skipped ones have none) {
  auto job = begin_job(0, 3);
  decide(job, {turn(0, "k"), following(turn(2), 1)});
  succeed(piece(job, 0));
  succeed(piece(job, 2));
  decide(job, {reusing(turn(1, "k"), piece(job, 0)),
               skipping(following(turn(2), 0), proto::FAILED_BEFORE)});
  CAF_CHECK_EQUAL(output_folders(job), "s0/s1/");
  auto progress = shown(job).progress();
  CAF_CHECK_EQUAL(progress.message(),
                  "2 of 3 pieces, 0 running, 0 failed, 1 skipped, 1 reused");
  auto reused = shown(piece(job, 1));
  CAF_CHECK_EQUAL(reused.reused_from(), text(piece(job, 0)));
  CAF_CHECK_EQUAL(reused.reused_attempt(), 1u);
  CAF_CHECK_EQUAL(reused.began_ms(), 0);
}

CAF_TEST(a skipped job has only the outputs of its last round) {
  auto job = begin_job(0, 1);
  auto end_as_skipped = [&] {
    auto last = last_decision(job);
    last.set_skipped(proto::FAILED_BEFORE);
    CAF_CHECK(propose(last));
  };
  decide(job, {turn(0)});
  succeed(piece(job, 0));
  end_as_skipped();
  CAF_CHECK_EQUAL(output_folders(job), "s0/");
  next_round();
  auto skip = job_turn(0);
  skip.mutable_turn()->set_skipped(proto::FAILED_BEFORE);
  skip.clear_kind();
  CAF_REQUIRE(!submit(skip).has_error());
  CAF_CHECK_EQUAL(output_folders(job), "");
  CAF_CHECK(!shown(job).has_pieces());
  next_round();
  begin_job(0, 1);
  end_as_skipped();
  CAF_CHECK_EQUAL(output_folders(job), "");
}

CAF_TEST(a piece that waits for another turn is shown as waiting) {
  auto job = begin_job(0, 1);
  decide(job, {turn(0)});
  finish(piece(job, 0), proto::FAILED);
  end_run(proto::FAILED);
  CAF_CHECK_EQUAL(retry(piece(job, 0)), "");
  auto x = shown(piece(job, 0));
  CAF_CHECK(x.state() == proto::WAITING && x.cause().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
