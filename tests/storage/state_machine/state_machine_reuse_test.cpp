// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/storage/turns_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct reuse_case : test::turns_fixture {
  /// Returns the turn of a job without pieces.
  proto::SubmitCommand::Item keyed(uint32_t place, const std::string& key) {
    auto x = job_turn(place);
    x.mutable_turn()->mutable_work()->mutable_key()->set_id(key);
    return x;
  }

  proto::SubmitCommand::Item hit(uint32_t place, const std::string& key,
                                 const ref& from) {
    auto x = keyed(place, key);
    *x.mutable_turn()->mutable_work()->mutable_reuse_from() = from;
    return x;
  }

  ref succeeded(uint32_t place, const std::string& key) {
    auto id = submit(keyed(place, key)).id();
    succeed(id);
    return id;
  }

  /// Changes a job, or a piece of *job*.
  void change(const ref& id, const ref& job, bool keeps_key = false) {
    proto::Command command;
    command.mutable_change()->set_based_on(changes++);
    auto& x = *command.mutable_change()->add_items();
    *x.mutable_id() = id;
    x.set_round(row(job).round());
    *x.mutable_task() = job_turn(0);
    x.set_keeps_key(keeps_key);
    x.set_needs_restart(true);
    auto out = apply(command).change();
    test::demand(!out.is_stale() && !out.has_error(), "the change is accepted");
  }

  /// Gives the first job new pieces in the next round.
  void renew_pieces(uint32_t pieces) {
    next_round();
    auto x = job_turn(0, pieces);
    x.mutable_turn()->set_anew(true);
    submit(x);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_machine_reuse_tests, reuse_case)

CAF_TEST(a hit has the outputs and the result and is indexed too) {
  auto first = succeeded(0, "k");
  CAF_CHECK_EQUAL(reusable("k"), first.sequence());
  CAF_CHECK_EQUAL(reusable("k", 2), 0u);
  auto second = submit(hit(1, "k", first)).id();
  CAF_CHECK_EQUAL(row(second).reason(), proto::REUSED);
  CAF_CHECK_EQUAL(row(run).job().reused(), 1u);
  CAF_CHECK_EQUAL(reusable("k"), second.sequence());
  CAF_CHECK(submit(hit(1, "k", first)).has_error());
  auto job = begin_job(2, 1);
  CAF_CHECK(decide(job, {reusing(turn(0, "k"), second)}));
  auto id = piece(job, 0);
  auto outputs = files(id).outputs();
  CAF_CHECK_EQUAL(outputs.id(), tree('a'));
  CAF_CHECK_EQUAL(work(id).origin().task().sequence(), first.sequence());
  CAF_CHECK_EQUAL(end_job(job), proto::SUCCEEDED);
  auto last = machine.attempts(job).back();
  CAF_CHECK_EQUAL(last.result(), R"(["r"])");
}

CAF_TEST(a hit needs the same key and stored outputs) {
  auto first = succeeded(0, "k");
  end_run(proto::SUCCEEDED);
  start_run();
  auto job = begin_job(0, 1);
  CAF_CHECK(!decide(job, {reusing(turn(0, "other"), first)}));
  remove_outputs(first);
  CAF_CHECK_EQUAL(reusable("k"), 0u);
  CAF_CHECK(!decide(job, {reusing(turn(0, "k"), first)}));
  CAF_CHECK(submit(hit(1, "k", first)).has_error());
  CAF_CHECK_EQUAL(row(job).job().begun(), 0u);
  CAF_CHECK_EQUAL(row(piece(run, 1)).state(), proto::TASK_STATE_UNSPECIFIED);
}

CAF_TEST(a job that needs an approval reuses no other task) {
  auto x = hit(1, "k", succeeded(0, "k"));
  x.mutable_turn()->set_approve(true);
  CAF_CHECK_EQUAL(row(submit(x).id()).reason(), proto::NEEDS_APPROVAL);
}

CAF_TEST(a job reuses itself and leaves the index when it runs again) {
  auto id = succeeded(0, "k");
  next_round();
  auto x = hit(0, "k", id);
  x.mutable_turn()->set_approve(true);
  submit(x);
  CAF_CHECK_EQUAL(row(id).attempt(), 2u);
  CAF_CHECK_EQUAL(work(id).origin().attempt(), 1u);
  CAF_CHECK_EQUAL(reusable("k"), id.sequence());
  next_round();
  submit(keyed(0, "l"));
  CAF_CHECK_EQUAL(reusable("k"), 0u);
  CAF_CHECK(work(id).earlier_key().id() == "k");
  succeed(id);
  CAF_CHECK_EQUAL(reusable("l"), id.sequence());
  CAF_CHECK_EQUAL(row(run).job().reused(), 0u);
}

CAF_TEST(what a user wants to run again is not reused) {
  auto first = succeeded(0, "k");
  auto job = begin_job(1, 1);
  auto reuse = reusing(turn(0, "k"), first);
  decide(job, {reuse});
  CAF_CHECK_EQUAL(retry(piece(job, 0), true), "");
  CAF_CHECK_EQUAL(reusable("k"), first.sequence());
  CAF_CHECK(!decide(job, {reuse}));
  CAF_CHECK(decide(job, {turn(0, "k")}));
  CAF_CHECK(work(piece(job, 0)).is_forced());
  proto::Command x;
  *x.mutable_retry()->add_ids() = run;
  x.mutable_retry()->add_jobs(0);
  apply(x);
  CAF_CHECK(submit(hit(0, "k", first)).has_error());
}

CAF_TEST(a success with a warning or after a change is not indexed) {
  auto job = begin_job(0, 5);
  decide(job, {turn(0, "warned"), turn(1, "entered"), turn(2, "changed"),
               turn(3, "more ram"), turn(4, "job changed")});
  finish(piece(job, 0), proto::SUCCEEDED, tree('a'), "a file is missing");
  proto::Command enter;
  *enter.mutable_access()->mutable_id() = piece(job, 1);
  apply(enter);
  change(piece(job, 2), job);
  change(piece(job, 3), job, true);
  for (uint32_t i : {1u, 2u, 3u})
    succeed(piece(job, i));
  change(job, job);
  succeed(piece(job, 4));
  for (auto* key : {"warned", "entered", "changed", "job changed"})
    CAF_CHECK_EQUAL(reusable(key), 0u);
  CAF_CHECK_EQUAL(reusable("more ram"), piece(job, 3).sequence());
}

CAF_TEST(a piece runs if a user has changed it or its job) {
  auto first = succeeded(0, "k");
  auto job = begin_job(1, 2, 1);
  decide(job, {turn(0, "k")});
  finish(piece(job, 0), proto::FAILED);
  change(piece(job, 0), job);
  retry(piece(job, 0));
  decide(job, {reusing(turn(0, "k"), first)});
  CAF_CHECK(machine.queued(piece(job, 0)));
  change(job, job);
  decide(job, {reusing(turn(1, "k"), first)});
  CAF_CHECK(machine.queued(piece(job, 1)));
}

CAF_TEST(a piece that runs again drops an own spec that has missed a change) {
  auto job = begin_job(0, 1);
  auto id = piece(job, 0);
  decide(job, {following(turn(0), 1)});
  change(id, job, true);
  succeed(id);
  change(job, job);
  decide(job, {following(turn(0), 2)});
  CAF_CHECK(!row(id).has_own_spec());
}

CAF_TEST(progress from another key is not indexed) {
  auto job = begin_job(0, 3, 3);
  decide(job, {turn(0, "a"), turn(1, "b"), turn(2, "c")});
  for (uint32_t i : {0u, 1u, 2u}) {
    finish(piece(job, i), proto::FAILED);
    retry(piece(job, i));
  }
  auto anew = turn(2, "z");
  anew.set_anew(true);
  decide(job, {turn(0, "a"), turn(1, "y"), anew});
  for (uint32_t i : {0u, 1u, 2u})
    succeed(piece(job, i));
  CAF_CHECK_EQUAL(reusable("a"), piece(job, 0).sequence());
  CAF_CHECK_EQUAL(reusable("y"), 0u);
  CAF_CHECK_EQUAL(reusable("z"), piece(job, 2).sequence());
}

CAF_TEST(a checkpoint moves to the new piece with the same key) {
  auto job = begin_job(0, 1);
  auto former = piece(job, 0);
  decide(job, {turn(0, "k")});
  lease(former);
  machine.save(former, 1, 1, 0, "half", 4);
  finish(former, proto::FAILED);
  renew_pieces(2);
  auto turns = decision(job, {turn(0, "other"), turn(1, "k")});
  for (auto& x : *turns.mutable_turns())
    *x.mutable_work()->mutable_checkpoint_from() = former;
  CAF_CHECK(propose(turns));
  CAF_CHECK(!machine.lease(piece(job, 0), 1).has_checkpoint());
  CAF_CHECK_EQUAL(machine.lease(piece(job, 1), 2).checkpoint().size(), 4u);
  CAF_CHECK(machine.read([&](auto& view) {
    return get_chunk(view, test::machine::key(piece(job, 1)), {1, 1}, 0)
           == "half";
  }));
  succeed(piece(job, 1));
  CAF_CHECK_EQUAL(reusable("k"), piece(job, 1).sequence());
}

CAF_TEST(former pieces stay until their job has succeeded) {
  auto job = begin_job(0, 1);
  auto former = piece(job, 0);
  decide(job, {turn(0, "k")});
  succeed(former);
  end_job(job);
  renew_pieces(1);
  CAF_CHECK_EQUAL(named(job, "s0"), 0u);
  CAF_CHECK_EQUAL(machine.forget({former}, 0).kept(), 1u);
  CAF_CHECK(decide(job, {reusing(turn(0, "k"), former)}));
  CAF_CHECK(!work(former).has_indexed_ms());
  end_job(job);
  CAF_CHECK_EQUAL(machine.forget({former}, 0).forgotten(), 1u);
  auto id = piece(job, 0);
  CAF_CHECK_EQUAL(named(job, "s0"), id.sequence());
  end_run(proto::SUCCEEDED);
  CAF_CHECK_EQUAL(machine.forget({run, job, id}, 0).forgotten(), 3u);
  for (auto where : {table::work, table::reuse, table::piece_name})
    CAF_CHECK_EQUAL(machine.read([&](auto& view) {
      return test::count_table_rows(view, where);
    }),
                    0u);
}

CAF_TEST(removed outputs are not kept for the pieces that follow) {
  auto first = begin_job(0, 1);
  auto second = begin_job(1, 1);
  decide(first, {turn(0)});
  succeed(piece(first, 0), tree('1'));
  decide(second, {following(turn(0), 1, tree('1'))});
  succeed(piece(second, 0));
  end_job(first);
  end_job(second);
  end_run(proto::SUCCEEDED);
  CAF_CHECK_EQUAL(files(piece(second, 0)).inputs_size(), 1);
  remove_outputs(piece(first, 0));
  CAF_CHECK_EQUAL(files(piece(second, 0)).inputs_size(), 0);
}

CAF_TEST(removing the outputs of a run reaches former and skipped work) {
  auto job = begin_job(0, 1);
  decide(job, {turn(0, "former")});
  succeed(piece(job, 0));
  end_job(job);
  renew_pieces(1);
  decide(job, {turn(0, "skipped")});
  succeed(piece(job, 0));
  end_job(job);
  next_round();
  auto skip = job_turn(0);
  skip.clear_kind();
  skip.mutable_turn()->set_skipped(proto::CANCEL_REQUESTED);
  submit(skip);
  end_run(proto::CANCELLED);
  for (auto* key : {"former", "skipped"})
    CAF_CHECK_NOT_EQUAL(reusable(key), 0u);
  remove_outputs(run);
  for (auto* key : {"former", "skipped"})
    CAF_CHECK_EQUAL(reusable(key), 0u);
  CAF_CHECK(files(piece(job, 0)).outputs_removed());
}

CAF_TEST(a node cannot report work as reused) {
  auto id = submit(keyed(0, "k")).id();
  lease(id);
  auto end = test::machine::ending(id, 1, proto::SUCCEEDED);
  end.set_reason(proto::REUSED);
  CAF_CHECK_EQUAL(machine.finish(end).reason(), proto::COMPLETED);
}

CAF_TEST_FIXTURE_SCOPE_END()
