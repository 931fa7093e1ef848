// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/spec_reader.hpp"
#include "tests/storage/turns_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

struct turns_case : test::turns_fixture {
  /// Returns what the last command has reported about a job: the numbers of
  /// pieces, and "job" for the job itself.
  std::string news(const ref& job) const {
    std::string out;
    for (auto& x : outcome.runs()) {
      if (x.job() != job.sequence())
        continue;
      for (auto number : x.pieces())
        out += std::to_string(number) + ' ';
      if (x.pieces().empty())
        out += "job ";
    }
    return out;
  }

  void hold(const ref& id, bool resume) {
    proto::Command x;
    *x.mutable_hold()->add_ids() = id;
    x.mutable_hold()->set_resume(resume);
    apply(x);
  }

  std::string assigned_tree(const ref& id) const {
    return machine.read([&](auto& view) {
      auto spec = spec_reader{}.read(view, test::machine::key(id));
      return spec.value().exec().files().inputs(0).tree();
    });
  }

  ref begin_reserved(uint32_t place, uint64_t first_piece) {
    auto x = job_turn(place, 2);
    x.mutable_turn()->set_first_piece(first_piece);
    return piece(submit(x).id(), 0);
  }

  /// Returns the first piece of a job that has reserved four ids.
  uint64_t reserve_four() {
    auto x = job_turn(0, 2);
    x.mutable_turn()->set_reserve(4);
    return piece(submit(x).id(), 0).sequence();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_machine_turns_tests, turns_case)

CAF_TEST(pieces are queued by their turns and the leader ends the job) {
  auto job = begin_job(0, 2);
  CAF_CHECK_EQUAL(news(job), "job ");
  CAF_CHECK_EQUAL(row(job).job().begun(), 0u);
  CAF_CHECK(decide(job, {turn(1), turn(0)}));
  CAF_CHECK_EQUAL(outcome.ready_size(), 1);
  CAF_CHECK_EQUAL(named(job, "s1"), piece(job, 1).sequence());
  CAF_CHECK_EQUAL(named(job, "s2"), 0u);
  succeed(piece(job, 1));
  CAF_CHECK_EQUAL(news(job), "1 ");
  CAF_CHECK_EQUAL(end_job(job), proto::LEASED);
  succeed(piece(job, 0));
  CAF_CHECK_EQUAL(row(job).state(), proto::LEASED);
  CAF_CHECK_EQUAL(end_job(job), proto::SUCCEEDED);
}

CAF_TEST(a turn that is repeated or late or wild changes nothing) {
  auto job = begin_job(0, 2);
  auto first = decision(job, {turn(0)});
  CAF_CHECK(propose(first));
  CAF_CHECK(!propose(first));
  lease(piece(job, 0));
  CAF_CHECK(!propose(first));
  succeed(piece(job, 0));
  CAF_CHECK(!propose(first));
  auto wild = turn(1);
  wild.set_name(std::string(600, 'x'));
  CAF_CHECK(!decide(job, {turn(2), wild, turn(1, std::string(600, 'k'))}));
  CAF_CHECK_EQUAL(outcome.piece_turns().jobs(0).refused_size(), 3);
  CAF_CHECK(!decide(run, {turn(0)}));
  CAF_CHECK_EQUAL(end_job(job), proto::FAILED);
  next_round();
  begin_job(0, 2);
  CAF_CHECK(!propose(first));
  CAF_CHECK_EQUAL(row(piece(job, 0)).attempt(), 1u);
  CAF_CHECK_EQUAL(row(job).job().begun(), 1u);
}

CAF_TEST(a piece gets the outputs of its sources and follows new ones) {
  auto job = begin_job(0, 1);
  auto id = piece(job, 0);
  decide(job, {following(turn(0), 1, tree('1'))});
  CAF_CHECK_EQUAL(assigned_tree(id), tree('1'));
  auto again = following(turn(0), 2, tree('2'));
  CAF_CHECK(!decide(job, {again}));
  succeed(id);
  CAF_CHECK(decide(job, {again}));
  CAF_CHECK(machine.queued(id));
  CAF_CHECK_EQUAL(assigned_tree(id), tree('2'));
  auto kept = files(id);
  CAF_REQUIRE_EQUAL(kept.inputs_size(), 1);
  CAF_CHECK_EQUAL(kept.inputs(0), tree('2'));
}

CAF_TEST(a skipped piece is no failure and has no earlier result) {
  auto job = begin_job(0, 2);
  decide(job, {following(turn(0), 1), turn(1)});
  succeed(piece(job, 0));
  succeed(piece(job, 1));
  auto skip = skipping(following(turn(0), 0), proto::FAILED_BEFORE);
  CAF_CHECK(decide(job, {skip}));
  CAF_CHECK(!decide(job, {skip}));
  CAF_CHECK(retry(piece(job, 0)).contains("was skipped"));
  CAF_CHECK_EQUAL(end_job(job), proto::SUCCEEDED);
  auto last = machine.attempts(job).back();
  CAF_CHECK_EQUAL(last.result(), R"(["","r"])");
}

CAF_TEST(a job is skipped after an earlier one unless its own pieces fail) {
  for (uint32_t place : {0u, 1u}) {
    auto x = job_turn(place, 3);
    x.set_keep_going(true);
    auto job = submit(x).id();
    decide(job, {turn(0)});
    finish(piece(job, 0), place == 0 ? proto::SUCCEEDED : proto::FAILED);
    auto last = last_decision(job);
    last.set_skipped(proto::FAILED_BEFORE);
    CAF_CHECK(propose(last));
    CAF_CHECK_EQUAL(row(job).state(),
                    (place == 0 ? proto::SKIPPED : proto::FAILED));
  }
  CAF_CHECK_EQUAL(row(run).job().blocked(), 1u);
  CAF_CHECK_EQUAL(row(run).job().failed(), 1u);
}

CAF_TEST(too many failures close a job without the leader) {
  auto job = begin_job(0, 4);
  decide(job, {turn(0), turn(1)});
  lease(piece(job, 0));
  decide(job, {skipping(turn(2), proto::BAD_INPUT)});
  CAF_CHECK_EQUAL(row(piece(job, 1)).reason(), proto::PIECES_FAILED);
  CAF_CHECK_EQUAL(row(job).job().first_failed(), piece(job, 2).sequence());
  CAF_CHECK(!decide(job, {turn(3)}));
  CAF_CHECK(retry(piece(job, 2)).contains("is stopping"));
  succeed(piece(job, 0));
  CAF_CHECK_EQUAL(row(job).state(), proto::FAILED);
  next_round();
  begin_job(0, 4);
  auto keep = [](proto::PieceTurn x) {
    x.set_keep(true);
    return x;
  };
  CAF_CHECK(!decide(job, {keep(turn(1))}));
  CAF_CHECK(decide(job, {keep(turn(0)), turn(1), turn(2), turn(3)}));
  CAF_CHECK_EQUAL(news(job), "0 ");
  CAF_CHECK_EQUAL(row(job).job().waiting(), 3u);
}

CAF_TEST(a paused or cancelled job takes no turns) {
  auto job = begin_job(0, 2);
  decide(job, {turn(0)});
  for (auto& id : {job, run}) {
    hold(id, false);
    CAF_CHECK(!machine.queued(piece(job, 0)));
    CAF_CHECK(!decide(job, {turn(1)}));
    hold(id, true);
    CAF_CHECK_EQUAL(news(job), "job ");
    CAF_CHECK(machine.queued(piece(job, 0)));
  }
  machine.cancel(run);
  CAF_CHECK_EQUAL(row(job).state(), proto::CANCELLED);
  CAF_CHECK(!decide(job, {turn(1)}));
}

CAF_TEST(a user cannot queue a piece that has had no turn) {
  auto job = begin_job(0, 1);
  proto::Command x;
  *x.mutable_hold()->add_ids() = piece(job, 0);
  *x.add_late_pieces()->mutable_job() = job;
  x.mutable_late_pieces(0)->set_piece(piece(job, 0).sequence());
  apply(x);
  CAF_CHECK(outcome.hold().items(0).error().message().contains("queued yet"));
  CAF_CHECK(decide(job, {turn(0)}));
}

CAF_TEST(a retried piece waits for a turn and its job for that piece) {
  auto job = begin_job(0, 1, 1);
  auto id = piece(job, 0);
  decide(job, {turn(0)});
  finish(id, proto::FAILED);
  auto last = last_decision(job);
  CAF_CHECK_EQUAL(retry(id), "");
  CAF_CHECK_EQUAL(news(job), "0 ");
  CAF_CHECK(!machine.queued(id));
  CAF_CHECK(!propose(last));
  CAF_CHECK(decide(job, {turn(0)}));
  CAF_CHECK_EQUAL(row(id).wish(), proto::NO_WISH);
  finish(id, proto::FAILED);
  CAF_CHECK_EQUAL(end_job(job), proto::SUCCEEDED);
  proto::Command x;
  *x.mutable_retry()->add_ids() = run;
  *x.mutable_retry()->add_pieces() = id;
  apply(x);
  CAF_CHECK_EQUAL(row(id).wish(), proto::ANEW);
  CAF_CHECK_EQUAL(row(job).wish(), proto::GO_ON);
  CAF_CHECK_EQUAL(row(run).attempt(), 2u);
}

CAF_TEST(the next round of a run leaves the followers of an active job alone) {
  auto first = begin_job(0, 2, 1);
  auto second = begin_job(1, 2);
  decide(first, {turn(0), turn(1)});
  finish(piece(first, 0), proto::FAILED);
  lease(piece(first, 1));
  proto::Command x;
  *x.mutable_retry()->add_ids() = run;
  *x.mutable_retry()->add_pieces() = piece(first, 0);
  x.mutable_retry()->set_takes_back_idle(true);
  apply(x);
  CAF_CHECK_EQUAL(row(run).attempt(), 2u);
  CAF_CHECK_EQUAL(row(second).state(), proto::LEASED);
}

CAF_TEST(the leader learns when few pieces wait) {
  auto job = begin_job(0, 500);
  std::vector<proto::PieceTurn> turns;
  for (uint32_t i = 0; i < 500; ++i)
    turns.push_back(turn(i));
  decide(job, turns);
  proto::Command x;
  *x.mutable_cancel()->add_ids() = piece(job, 7);
  apply(x);
  CAF_CHECK_EQUAL(news(job), "job 7 ");
}

CAF_TEST(later jobs get reserved ids that are as old as their neighbours) {
  auto first = reserve_four();
  CAF_CHECK_EQUAL(first, run.sequence() + 8);
  CAF_CHECK_EQUAL(begin_reserved(1, first - 2).sequence(), first - 2);
  CAF_CHECK_EQUAL(begin_reserved(2, first - 4).sequence(), first - 4);
  CAF_CHECK_EQUAL(row(piece(run, 2)).job().given_ms(),
                  row(piece(run, 0)).job().given_ms());
}

CAF_TEST(ids that are taken or not reserved are ignored) {
  for (uint64_t below : {0u, 1u, 3u, 4u, 5u}) {
    start_run();
    auto first = reserve_four();
    begin_reserved(1, first - 3);
    CAF_CHECK_EQUAL(begin_reserved(2, first - below).sequence(), first + 2);
  }
}

CAF_TEST(a restore drops reservations and raises the attempts of pieces) {
  auto first = reserve_four();
  auto job = piece(run, 0);
  decide(job, {following(turn(0), 1)});
  succeed(piece(job, 0));
  restore();
  CAF_CHECK_GREATER(begin_reserved(1, first - 2).sequence(), first);
  CAF_CHECK(decide(job, {following(turn(0), 2), turn(1)}));
  for (uint32_t i : {0u, 1u})
    CAF_CHECK_GREATER(last_number(row(piece(job, i))), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()
