// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests commands whose restart files are saved when they stop, and the
// regeneration of tasks.

#include "runtime/text/duration.hpp"
#include "tests/actors/executor_fixture.hpp"

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::executor_fixture {
  fixture() {
    options.starters["exec"] = options.starters["fake"];
    options.term_grace = 10s;
    options.stop_budget = 24s;
    start();
  }

  /// Assigns and starts a command that has restart files.
  void begin(bool may_regenerate = true, std::optional<uint32_t> rank = {}) {
    auto x = make(key(1), "exec");
    proto::TaskSpec spec;
    spec.set_kind("exec");
    spec.mutable_exec()->mutable_files()->add_resume(".");
    *spec.mutable_timeouts()->mutable_stop() = to_proto(2min);
    x.set_spec(spec.SerializeAsString());
    x.set_may_regenerate(may_regenerate);
    if (rank) {
      x.mutable_rank()->set_number(*rank);
      x.mutable_rank()->set_nodes(2);
    }
    assign({x});
    run = runs.at(key(1));
    say(run_started{1});
  }

  /// Sends an event from the fake command to the executor.
  void say(auto what) {
    run->say(std::move(what));
    consume_messages();
  }

  void request_stop(proto::Reason why) {
    proto::StopAttempts x;
    assign_ref(*x.add_refs(), key(1));
    x.set_reason(why);
    x.set_why("by hand");
    self->send(aut, x);
    consume_messages();
  }

  /// Simulates a command that exits and whose restart files take a minute to
  /// store. Returns the attempt result that the executor reports.
  proto::FinishCommand::Item save_slowly() {
    say(run_transfers{"storing its checkpoint", true});
    pass(1min);
    script->save_error.set_code(static_cast<uint32_t>(ec::overloaded));
    proto::StoredTree tree;
    tree.set_id("last");
    say(run_checkpoint{{}, {}, tree});
    say(run_ended{succeeded("")});
    pass(1s);
    CAF_CHECK(script->finishes().empty());
    script->save_error.Clear();
    pass(1s);
    CAF_CHECK(script->saved.back().chunk().keeps_last());
    CAF_REQUIRE(script->finishes().size() == 1);
    return script->finishes()[0];
  }

  test::fake_run_ptr run;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(executor_resume_tests, fixture)

CAF_TEST(even a cancel waits for the stop timeout and the upload) {
  begin();
  request_stop(proto::CANCEL_REQUESTED);
  pass(100s);
  request_stop(proto::CANCEL_REQUESTED);
  CAF_CHECK(run->stops == std::vector<std::chrono::milliseconds>{2min});
  CAF_CHECK(save_slowly().outcome() == proto::CANCELLED);
}

CAF_TEST(a drain stops it as soon as its files are known to fit) {
  begin();
  script->drain = script->drain_commands = proto::MOVE_ATTEMPTS;
  pass(4s);
  CAF_CHECK(run->wanted_checkpoints == 1 && run->stops.empty());
  say(run_may_stop{});
  CAF_CHECK(save_slowly().reason() == proto::NODE_DRAINED);
}

CAF_TEST(a node that stops shortens the stop timeout to what it has) {
  begin();
  request_stop(proto::STALLED);
  self->send_exit(aut, caf::exit_reason::user_shutdown);
  consume_messages();
  CAF_CHECK(run->stops.size() == 2 && run->stops[1] == 23s);
}

CAF_TEST(a worn task is regenerated with its evidence) {
  begin();
  run_near_memory_limit worn;
  worn.evidence.set_name("memory");
  say(worn);
  say(run_may_stop{});
  auto end = save_slowly();
  CAF_CHECK(end.reason() == proto::TASK_REGENERATED);
  CAF_CHECK(end.regeneration().evidence(0).name() == "memory");
}

CAF_TEST(a later rank only reports its leak) {
  begin(true, 1);
  run_near_memory_limit worn;
  worn.evidence.set_name("memory");
  say(worn);
  pass(1s);
  CAF_CHECK(std::ranges::any_of(script->reports, [](auto& x) {
    return x.attempts_size() == 1
           && x.attempts(0).rank().leak().name() == "memory of rank 1";
  }));
  CAF_CHECK(run->wanted_checkpoints == 0 && run->stops.empty());
}

CAF_TEST(rank 0 is regenerated for the leak of another rank) {
  begin(true, 0);
  proto::StopAttempts x;
  assign_ref(*x.add_ranks()->mutable_ref(), key(1));
  x.mutable_ranks(0)->mutable_leak()->set_name("memory of rank 1");
  self->send(aut, x);
  consume_messages();
  say(run_may_stop{});
  auto end = save_slowly();
  CAF_CHECK(end.reason() == proto::TASK_REGENERATED);
  CAF_CHECK(end.regeneration().cause() == proto::WEAR);
  CAF_CHECK(end.regeneration().evidence(0).name() == "memory of rank 1");
}

CAF_TEST(one that is left alone is regenerated only by hand) {
  begin(false);
  say(run_near_memory_limit{});
  CAF_CHECK(run->wanted_checkpoints == 0);
  request_stop(proto::TASK_REGENERATED);
  request_stop(proto::TASK_REGENERATED);
  CAF_CHECK(run->wanted_checkpoints == 1 && run->stops.empty());
  say(run_may_stop{});
  CAF_CHECK(save_slowly().regeneration().reason() == "by hand");
}

CAF_TEST(it moves aside only if its files fit) {
  begin();
  request_stop(proto::PREEMPTED);
  pass(5s);
  say(run_unsaved{"too large"});
  say(run_may_stop{});
  CAF_CHECK(run->stops.empty());
  request_stop(proto::PREEMPTED);
  say(run_may_stop{});
  CAF_CHECK(save_slowly().reason() == proto::PREEMPTED);
}

CAF_TEST(a script that has saved moves aside only at its next checkpoint) {
  assign({make(key(1), "exec")});
  run = runs.at(key(1));
  say(run_started{1});
  say(run_checkpoint{"first", {}});
  request_stop(proto::PREEMPTED);
  pass(1min);
  CAF_CHECK(run->stops.empty());
  say(run_checkpoint{"second", {}});
  CAF_CHECK(run->stops.size() == 1);
}

CAF_TEST(one whose files do not fit goes on) {
  begin();
  say(run_near_memory_limit{});
  say(run_unsaved{"too large"});
  say(run_checkpoint{"later", {}});
  CAF_CHECK(run->stops.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
