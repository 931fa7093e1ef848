// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/actors/executor_fixture.hpp"

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::executor_fixture {
  fixture() {
    options.starters["exec"] = options.starters["fake"];
    options.pool = std::make_shared<slot_pool>(options.slots);
    options.successor = next;
    options.forget = [all = forgotten](const std::vector<uint64_t>& ids) {
      all->insert(all->end(), ids.begin(), ids.end());
    };
  }

  /// Starts a command as task 1, and a function as task 2.
  void start_both() {
    start();
    assign({make(key(1), "exec"), make(key(2), "fake")});
    for (auto& [k, run] : runs)
      run->say(run_started{1});
    consume_messages();
  }

  /// Makes task 1 a running command that the executor inherits from the
  /// previous incarnation of its node.
  void add_inherited_command(proto::Reason stop = proto::REASON_UNSPECIFIED) {
    kept_attempt x{42, {}, stop};
    assign_ref(*x.note.mutable_ref(), key(1));
    x.note.mutable_spec()->set_kind("exec");
    x.note.mutable_spec()->set_weight(3);
    options.kept.push_back(x);
    options.pool->occupy(3);
  }

  bool is_stopped(uint64_t task) {
    return !runs.at(key(task))->stops.empty();
  }

  /// Controls the handover of commands to the node's next process.
  std::shared_ptr<handover> next = std::make_shared<handover>();
  /// The ids that the executor has passed to `options.forget`.
  std::shared_ptr<std::vector<uint64_t>> forgotten
    = std::make_shared<std::vector<uint64_t>>();
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(executor_adoption_tests, fixture)

CAF_TEST(a regeneration leaves commands alone if they can be adopted) {
  start_both();
  CAF_CHECK(options.pool->taken(false) == 1);
  script->drain = proto::STOP_ATTEMPTS;
  pass(4s);
  CAF_CHECK(!is_stopped(1) && is_stopped(2));
  next->is_possible = false;
  pass(4s);
  CAF_CHECK(is_stopped(1));
}

CAF_TEST(a streak of short commands makes a worker ask ahead until it ends) {
  options.slot_patience = 1h;
  start();
  assign({make(key(1), "exec")});
  auto last = prefetch::min_streak + 2;
  for (uint64_t task = 2; task <= last; ++task) {
    CAF_CHECK(task == last || script->pulls.back().free() <= 4);
    assign({make(key(task), "exec")});
    runs.at(key(task))->say(run_ended{succeeded("")});
    pass(5ms);
  }
  CAF_CHECK(script->pulls.back().free() == 15);
  for (auto task = last + 1; task <= last + 5; ++task)
    assign({make(key(task), "exec")});
  runs.at(key(1))->say(run_ended{succeeded("")});
  pass(5ms);
  CAF_CHECK(runs.contains(key(last + 4)) && !runs.contains(key(last + 5)));
  CAF_CHECK(script->pulls.back().free() == 0);
}

CAF_TEST(a drain by a user stops commands) {
  start_both();
  script->drain = script->drain_commands = proto::STOP_ATTEMPTS;
  pass(4s);
  CAF_CHECK(is_stopped(1));
}

CAF_TEST(an executor ends without waiting for the commands that it leaves) {
  start_both();
  next->has_begun = true;
  self->send_exit(aut, caf::exit_reason::user_shutdown);
  runs.at(key(2))->say(run_ended{failed("stopped", "")});
  pass(100ms);
  CAF_CHECK(!is_alive() && !is_stopped(1) && forgotten->empty());
}

CAF_TEST(an executor that is restarted alone leaves no command) {
  start_both();
  self->send_exit(aut, caf::exit_reason::kill);
  consume_messages();
  CAF_CHECK(is_stopped(1) && forgotten->size() == 1);
}

CAF_TEST(
  an adopted command keeps its folder and slots until its end is durable) {
  add_inherited_command();
  attempt_paths paths{folder.path()};
  for (auto task : {1u, 2u})
    std::filesystem::create_directories(paths.folder(key(task)));
  start();
  CAF_CHECK(script->hellos.at(0).holds_size() == 1);
  CAF_CHECK(script->pulls.at(0).free() == 1);
  CAF_CHECK(exists(paths.folder(key(1))) && !exists(paths.folder(key(2))));
  script->answers_reports = false;
  runs.at(key(1))->say(run_ended{succeeded("")});
  pass(100ms);
  CAF_CHECK(forgotten->empty());
  script->answers_reports = true;
  reconnect();
  CAF_CHECK(*forgotten == std::vector<uint64_t>{42});
}

CAF_TEST(a command that was told to stop has not succeeded) {
  add_inherited_command(proto::NODE_DRAINED);
  start();
  runs.at(key(1))->say(run_ended{succeeded("")});
  pass(100ms);
  CAF_CHECK(script->finishes().at(0).reason() == proto::NODE_DRAINED);
}

CAF_TEST(checkpoints of an adopted command follow those before) {
  add_inherited_command();
  assign_ref(*script->welcome.add_saved()->mutable_ref(), key(1));
  script->welcome.mutable_saved(0)->set_version(17);
  start();
  runs.at(key(1))->say(run_checkpoint{"x", {}});
  consume_messages();
  CAF_CHECK(script->saved.at(0).chunk().version() > 17);
}

CAF_TEST_FIXTURE_SCOPE_END()
