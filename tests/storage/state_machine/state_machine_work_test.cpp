// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests what happens to checkpoints, tries and lost time when an attempt ends.
// Many cases also run with the format that has introduced their rule, because
// log entries of that format must give the same rows for ever.

#include "runtime/task/retry_policy.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/restarting_tasks.hpp"
#include "storage/query/work_offers.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/rows/task_counts.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

struct fixture : test::machine {
  fixture() {
    enrol("n1", 1);
  }

  /// Starts over with the rules of *x*.
  void use_format(uint32_t x) {
    start_over(x);
    enrol("n1", 1);
  }

  /// Submits a task, and starts its first attempt.
  void begin(const proto::RetryPolicy& retry = {}) {
    proto::TaskSpec spec;
    spec.set_kind("noop");
    *spec.mutable_retry() = retry;
    auto x = item();
    x.set_spec(spec.SerializeAsString());
    id = submit(x).id();
    leased = lease(id, attempt = 1);
  }

  void save_text(const std::string& text) {
    CAF_REQUIRE(!save(id, attempt, ++version, 0, text, text.size()).code());
  }

  static std::string tree(char name) {
    return "t" + std::string(64, name);
  }

  void save_tree(char name, const proto::CheckpointInfo& info = {},
                 uint64_t size = 0) {
    edit([&](auto& view) {
      change_task_files(view, key(id),
                        [&](auto& x) { x.set_next_checkpoint(tree(name)); });
    });
    proto::Command command;
    auto& x = *command.mutable_checkpoint();
    *x.mutable_id() = id;
    x.set_attempt(attempt);
    x.set_version(++version);
    x.set_tree(tree(name));
    x.set_size(size);
    x.set_keeps_last(true);
    *x.mutable_info() = info;
    x.set_sent_ms(worker_clock_ms);
    CAF_REQUIRE(!run(command).checkpoint().has_error());
  }

  proto::FinishCommand::Item failure(proto::Reason why) const {
    auto x = ending(id, attempt, proto::FAILED);
    x.set_reason(why);
    x.set_exit_status(1);
    return x;
  }

  /// Ends the attempt, and starts the next if there is one.
  void end(const proto::FinishCommand::Item& x) {
    if (finish(x).state() != proto::WAITING)
      return;
    now_ms += 100'000;
    wake(id);
    leased = lease(id, ++attempt);
    CAF_REQUIRE(leased.granted());
  }

  /// Ends the attempt with a failure because of *why*.
  void end(proto::Reason why) {
    end(failure(why));
  }

  /// Fails with a copy, and returns the name of what the next attempt gets.
  char fail_with_copy(char name, bool needs_retry = false) {
    proto::CheckpointInfo info;
    info.set_is_failure_copy(true);
    info.set_needs_retry(needs_retry);
    info.set_digest(static_cast<uint64_t>(name));
    save_tree(name, info);
    end(proto::ATTEMPT_FAILED);
    return leased.has_checkpoint() ? leased.checkpoint().tree().back() : '-';
  }

  std::vector<proto::RegenerationRow> regenerations() const {
    return read([](auto& view) { return get_regenerations(view); });
  }

  /// Lets *node* offer the work that it still has from attempt *number*, and
  /// returns whether it gets a lease to continue that work.
  bool offer(uint32_t number, bool has_command,
             const std::string& node = "n1") {
    proto::Command command;
    auto& x = *command.mutable_lease()->add_items();
    *x.mutable_id() = *x.mutable_offer()->mutable_id() = id;
    x.set_attempt(attempt + 1);
    x.set_node(node);
    x.set_incarnation(1);
    x.mutable_offer()->set_attempt(number);
    x.mutable_offer()->set_has_command(has_command);
    leased = run(command).lease().items(0);
    attempt += leased.granted() ? 1 : 0;
    return leased.granted();
  }

  std::string warnings() const {
    proto::CountsReply out;
    read([&](auto& view) { warn_of_futile_restarts(view, now_ms, out); });
    return out.concerns().empty() ? "" : out.concerns(0).text();
  }

  static constexpr int64_t worker_clock_ms = 50'000;

  proto::TaskRef id;
  uint32_t attempt = 0;
  uint32_t version = 0;
  proto::LeaseOutcome::Item leased;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_machine_work_tests, fixture)

CAF_TEST(time is lost from the start or the last checkpoint) {
  begin();
  now_ms += 5'000;
  end(proto::LEASE_EXPIRED);
  now_ms += 9'000;
  save_text("a");
  now_ms += 2'000;
  end(proto::NODE_DRAINED);
  now_ms += 700;
  end(proto::LEASE_EXPIRED);
  now_ms += 60'000;
  finish(id, attempt, proto::SUCCEEDED);
  std::string each;
  for (auto& x : attempts(id))
    each += std::to_string(x.lost_ms()) + ' ';
  CAF_CHECK(each == "5000 2000 700 0 ");
  proto::CountsReply counts;
  read([&](auto& view) { count_products(view, now_ms, counts); });
  counts = merge_counts({counts, counts});
  CAF_CHECK(counts.lost().ShortDebugString()
            == R"(items { cause: "drained" ms: 4000 } )"
               R"(items { cause: "node_silent" ms: 11400 })");
}

CAF_TEST(a mishap after progress is no try up to a bound) {
  begin();
  for (uint32_t i = 0; i < max_spared_attempts; ++i) {
    save_text(std::to_string(i));
    auto x = failure(i % 2 == 0 ? proto::NODE_GONE : proto::ATTEMPT_FAILED);
    x.set_out_of_memory(i % 2 == 1);
    end(x);
  }
  CAF_CHECK(row(id).tries() == 0 && leased.is_left_alone());
  save_text("more");
  end(proto::NODE_GONE);
  CAF_CHECK(row(id).tries() == 1);
}

CAF_TEST(the same checkpoint or a plain failure earns nothing) {
  begin();
  save_text("a");
  end(proto::ATTEMPT_FAILED);
  save_text("a");
  save_text("a");
  end(proto::LEASE_EXPIRED);
  CAF_CHECK(row(id).tries() == 2);
  save_text("b");
  save_text("b");
  end(proto::LEASE_EXPIRED);
  CAF_CHECK(row(id).tries() == 2);
  end(proto::LEASE_EXPIRED);
  CAF_CHECK(row(id).state() == proto::FAILED);
}

CAF_TEST(explicit attempts and final errors keep their meaning) {
  proto::RetryPolicy once;
  once.set_attempts(1);
  proto::RetryPolicy strict;
  strict.add_final_errors("node_gone");
  for (auto& policy : {once, strict}) {
    begin(policy);
    save_text("a");
    auto x = failure(proto::NODE_GONE);
    x.mutable_error()->set_code("node_gone");
    end(x);
    CAF_CHECK(row(id).state() == proto::FAILED);
  }
}

CAF_TEST(an attempt records where its checkpoint is in the output) {
  use_format(lasting_changes_format);
  begin();
  proto::CheckpointInfo info;
  info.set_output_bytes(7);
  save_tree('a', info);
  end(proto::NODE_DRAINED);
  CAF_CHECK(!attempts(id).back().has_checkpoint_output());
  raise_format(safe_defaults_format);
  save_tree('b', info, 1);
  for (auto i = 0; i < 2; ++i) {
    end(proto::NODE_DRAINED);
    auto mark = attempts(id).back().checkpoint_output();
    CAF_CHECK(mark.attempt() == 2 && mark.bytes() == 7);
  }
  save_tree('c', {}, 1);
  end(proto::NODE_DRAINED);
  CAF_CHECK(!attempts(id).back().checkpoint_output().has_bytes());
}

CAF_TEST(a failure before a new save falls back once) {
  for (auto format : {fleets_format, offers_format, tables_format}) {
    use_format(format);
    begin();
    for (auto name : {'a', 'b', 'c', 'c'})
      save_tree(name);
    end(proto::NODE_DRAINED);
    CAF_CHECK(read([&](auto& view) {
                return get_task_files(view, key(id));
              }).checkpoint_before()
              == tree('b'));
    end(proto::NODE_STOPPED);
    CAF_CHECK(leased.checkpoint().tree() == tree('c'));
    for (auto first : {true, false}) {
      end(proto::ATTEMPT_FAILED);
      // Earlier formats drop the newer checkpoint, and cannot return to it.
      auto has_older = first || format < offers_format;
      CAF_CHECK(leased.checkpoint().tree() == tree(has_older ? 'b' : 'c'));
      CAF_CHECK(attempts(id).back().fell_back() == first);
    }
  }
}

CAF_TEST(copies after failures do not defeat the fallback) {
  for (auto format : {lasting_changes_format, tables_format}) {
    use_format(format);
    begin();
    save_tree('a');
    save_tree('b');
    end(proto::NODE_DRAINED);
    CAF_CHECK(fail_with_copy('c') == 'c');
    CAF_CHECK(fail_with_copy('d') == 'a');
    CAF_CHECK(row(id).tries() == 2);
    finish(ending(id, attempt, proto::SUCCEEDED));
    CAF_CHECK(read([&](auto& view) {
                return get_task_files(view, key(id));
              }).ByteSizeLong()
              == 0);
  }
}

CAF_TEST(without a checkpoint a task goes on from copies while they change) {
  for (auto format : {lasting_changes_format, tables_format}) {
    use_format(format);
    proto::RetryPolicy often;
    often.set_attempts(10);
    begin(often);
    now_ms += 60'000;
    CAF_CHECK(fail_with_copy('a') == 'a' && fail_with_copy('b') == 'b');
    end(proto::ATTEMPT_FAILED);
    CAF_CHECK(!leased.has_checkpoint());
    CAF_CHECK(fail_with_copy('c') == 'b'); // It has more work.
    save_tree('d');
    end(proto::ATTEMPT_FAILED);
    CAF_CHECK(leased.checkpoint().tree() == tree('d'));
  }
}

CAF_TEST(without periodic copies only a retry uses the files of a failure) {
  for (auto format : {lasting_changes_format, tables_format}) {
    use_format(format);
    begin();
    for (auto name : {'a', 'b', 'c'}) {
      now_ms += int64_t{name} * 1'000;
      CAF_CHECK(fail_with_copy(name, true) == '-');
    }
    proto::Command command;
    command.set_by("");
    *command.mutable_retry()->add_ids() = id;
    run(command);
    CAF_CHECK(lease(id, 4).checkpoint().tree() == tree('c'));
  }
}

CAF_TEST(the work between the two checkpoints counts as lost) {
  for (auto format : {sharing_format, tables_format}) {
    use_format(format);
    begin();
    save_tree('a');
    now_ms += 7'000;
    save_tree('b');
    end(proto::NODE_DRAINED);
    end(proto::ATTEMPT_FAILED);
    CAF_CHECK(attempts(id).back().lost_ms() == 7'000);
  }
}

CAF_TEST(a failure after a new save keeps it and a fresh retry drops all) {
  begin();
  for (auto name : {'a', 'b', 'c'}) {
    save_tree(name);
    end(proto::ATTEMPT_FAILED);
    CAF_CHECK(!attempts(id).back().fell_back());
  }
  proto::Command command;
  *command.mutable_retry()->add_ids() = id;
  command.mutable_retry()->set_fresh(true);
  CAF_CHECK(!run(command).retry().items(0).has_error());
  CAF_CHECK(!lease(id, 4).has_checkpoint());
  CAF_CHECK(read([&](auto& view) {
              return get_task_files(view, key(id));
            }).ByteSizeLong()
            == 0);
}

CAF_TEST(a regeneration that saves nothing new is the last automatic one) {
  begin();
  for (auto is_new : {true, false}) {
    save_text("a");
    auto x = failure(proto::TASK_REGENERATED);
    x.mutable_regeneration()->set_cause(proto::LIMIT);
    end(x);
    CAF_CHECK(leased.is_left_alone() != is_new);
    CAF_CHECK(regenerations().back().outcome()
              == (is_new ? proto::REGENERATED : proto::NOT_CURED));
  }
  CAF_CHECK(row(id).tries() == 0 && regenerations().back().attempt() == 2);
}

CAF_TEST(one without a known cause counts only in earlier formats) {
  for (auto format : {fleets_format, offers_format, tables_format}) {
    use_format(format);
    begin();
    end(proto::TASK_REGENERATED);
    CAF_CHECK(leased.is_left_alone() == (format < offers_format));
  }
}

CAF_TEST(one that a user asked for costs nothing) {
  begin();
  auto x = failure(proto::TASK_REGENERATED);
  x.mutable_regeneration()->set_cause(proto::ASKED);
  x.mutable_regeneration()->add_steps();
  end(x);
  CAF_CHECK(!leased.is_left_alone() && row(id).spared() == 0);
}

CAF_TEST(an earlier format gets the rows that earlier versions write) {
  for (auto format : {resume_format, wal_format}) {
    use_format(format);
    auto is_new = format == resume_format;
    begin();
    save_text("a");
    end(proto::NODE_GONE);
    CAF_CHECK(row(id).tries() == (is_new ? 0 : 1));
    now_ms += 10;
    auto x = failure(proto::ATTEMPT_FAILED);
    x.set_is_final(true);
    x.set_warning("w");
    CAF_CHECK(finish(x).state() == (is_new ? proto::FAILED : proto::WAITING));
    auto last = attempts(id).back();
    CAF_CHECK((last.lost_ms() > 0) == is_new
              && last.warning().empty() != is_new);
  }
}

CAF_TEST(time is lost from when the files were written) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    now_ms += 60'000;
    proto::CheckpointInfo info;
    info.set_written_ms(worker_clock_ms - 9'000);
    save_tree('a', info);
    end(proto::NODE_DRAINED);
    CAF_CHECK_EQUAL(attempts(id).back().lost_ms(), 9'000u);
  }
}

CAF_TEST(a task returns to the newer checkpoint if the older fails too) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    proto::RetryPolicy often;
    often.set_attempts(10);
    for (auto is_orderly : {false, true}) {
      begin(often);
      proto::CheckpointInfo info;
      info.set_is_orderly(is_orderly);
      save_tree('a', info);
      save_tree('b', info);
      end(proto::NODE_DRAINED);
      std::string starts;
      for (auto i = 0; i < 6; ++i) {
        starts += leased.checkpoint().tree().back();
        end(proto::ATTEMPT_FAILED);
      }
      CAF_CHECK_EQUAL(starts, is_orderly ? "bbabba" : "babbab");
    }
  }
}

CAF_TEST(a failure from newer files on the node blames no checkpoint) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    save_tree('a');
    save_tree('b');
    end(proto::NODE_DRAINED);
    auto x = failure(proto::ATTEMPT_FAILED);
    x.mutable_taken_over()->set_attempt(1);
    x.mutable_taken_over()->set_is_ahead(true);
    end(x);
    CAF_CHECK(leased.checkpoint().tree() == tree('b'));
  }
}

CAF_TEST(
  a command that continues uses a try unless its restart files have changed) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    proto::CheckpointInfo info;
    for (auto name : {'a', 'b', 'c', 'd'}) {
      info.set_digest(static_cast<uint64_t>(name));
      save_tree(name, info);
      CAF_CHECK(finish(failure(proto::CONTINUED)).due_ms() == 0);
      lease(id, ++attempt);
    }
    CAF_CHECK(row(id).tries() == 0);
    save_tree('e', info); // Only its outputs differ.
    end(proto::CONTINUED);
    CAF_CHECK(row(id).tries() == 1);
  }
}

CAF_TEST(an offer counts until a later attempt has saved) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    enrol("n2", 1);
    begin();
    now_ms += 5'000;
    CAF_CHECK(!offer(1, true));
    finish(failure(proto::LEASE_EXPIRED));
    CAF_CHECK(!offer(1, true, "n2"));
    CAF_CHECK(offer(1, true) && leased.reusable_from() == 1);
    CAF_CHECK(attempts(id).front().lost_ms() == 0);
    save_text("a");
    finish(failure(proto::NODE_GONE));
    CAF_CHECK(!offer(1, false));
    CAF_CHECK(offer(2, false) && leased.reusable_from() == 2);
  }
}

CAF_TEST(a command whose assignment was taken for lost can be offered) {
  use_format(kept_changes_format);
  begin();
  auto lost = failure(proto::NEVER_STARTED);
  lost.set_started(false);
  finish(lost);
  CAF_CHECK(!offer(1, true));
  raise_format(lasting_changes_format);
  CAF_CHECK(!offer(1, false));
  CAF_CHECK(offer(1, true) && leased.reusable_from() == 1);
}

CAF_TEST(a cancelled task uses an offer after a retry unless that is fresh) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    for (auto is_fresh : {false, true}) {
      begin();
      finish(failure(proto::NODE_GONE));
      cancel(id);
      CAF_CHECK(!offer(1, false));
      proto::Command command;
      *command.mutable_retry()->add_ids() = id;
      command.mutable_retry()->set_fresh(is_fresh);
      run(command);
      CAF_CHECK(offer(1, false) != is_fresh);
    }
  }
}

CAF_TEST(a late success ends a waiting task once and keeps its outputs) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    edit([&](auto& view) {
      change_task_files(view, key(id), [](auto& x) {
        x.mutable_outputs()->set_id(tree('o'));
        x.set_outputs_attempt(1);
      });
    });
    finish(failure(proto::LEASE_EXPIRED));
    auto x = ending(id, 1, proto::SUCCEEDED);
    CAF_CHECK(finish(x).fenced());
    x.set_may_be_late(true);
    CAF_CHECK(finish(x).state() == proto::SUCCEEDED);
    CAF_CHECK(finish(x).fenced() && attempts(id).back().continues() == 1);
    CAF_CHECK(read([&](auto& view) {
                return get_task_files(view, key(id));
              }).outputs_attempt()
              == 2);
  }
}

CAF_TEST(a task waits for the node that has its work until that is written off) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    auto x = failure(proto::NODE_STOPPED);
    x.set_has_unsaved_work(true);
    x.set_node_wait_ms(60'000);
    CAF_CHECK(finish(x).due_ms() == now_ms + 60'000);
    proto::Command command;
    *command.mutable_wake() = read([&](auto& view) {
      return end_waits_for(view, {"n1"}, now_ms + 60'000,
                           [](auto&) { return true; });
    });
    run(command);
    CAF_CHECK(queued(id));
  }
}

CAF_TEST(status names a task that keeps restarting without progress) {
  for (auto format : {offers_format, tables_format}) {
    use_format(format);
    begin();
    for (uint32_t i = 0; i < min_futile_restarts; ++i) {
      CAF_CHECK_EQUAL(warnings(), "");
      end(proto::NODE_STOPPED);
    }
    CAF_CHECK(warnings().starts_with("task 1.1.1 has restarted 3 times"));
    save_text("a");
    CAF_CHECK_EQUAL(warnings(), "");
    end(proto::NODE_STOPPED);
    CAF_CHECK(row(id).futile_restarts() == 0);
  }
}

CAF_TEST(status notes a task that keeps continuing from restart files) {
  for (auto format : {dependencies_format, tables_format}) {
    use_format(format);
    begin();
    auto notes = [&] {
      proto::CountsReply out;
      read([&](auto& view) {
        note_continuing_tasks(view, {{key(id), attempt}}, out);
      });
      return out.concerns();
    };
    for (uint32_t i = 0; i < many_continuations; ++i) {
      CAF_CHECK(notes().empty());
      save_tree(i % 2 == 0 ? 'a' : 'b');
      end(i % 3 == 0 ? proto::CONTINUED : proto::ATTEMPT_TIMEOUT);
    }
    CAF_REQUIRE_EQUAL(notes().size(), 1);
    CAF_CHECK(notes()[0].weight() == proto::Concern::NOTICE);
    CAF_CHECK(notes()[0].text().starts_with("task 1.1.1 continued"));
    CAF_CHECK(!notes()[0].product().empty());
    CAF_CHECK(row(id).tries() == 0);
    // A program that sends a checkpoint has chosen what counts as progress.
    save_text("step 11");
    CAF_CHECK(notes().empty());
  }
}

CAF_TEST(retry_on decides which ends another attempt may follow) {
  for (auto format : {dependencies_format, tables_format}) {
    use_format(format);
    auto restarts = [&](proto::RetryOn rule, proto::Reason why, bool started) {
      proto::RetryPolicy policy;
      policy.set_attempts(3);
      policy.set_retry_on(rule);
      begin(policy);
      auto x = ending(id, 1, proto::FAILED);
      x.set_reason(why);
      x.set_started(started);
      finish(x);
      return row(id).state() == proto::WAITING;
    };
    for (auto why : {proto::NODE_GONE, proto::LEASE_EXPIRED,
                     proto::NODE_DRAINED, proto::NODE_STOPPED}) {
      CAF_CHECK(restarts(proto::RETRY_ON_LOSS, why, true));
      CAF_CHECK(!restarts(proto::RETRY_NEVER, why, true));
    }
    for (auto why : {proto::Reason{}, proto::STALLED, proto::ATTEMPT_TIMEOUT}) {
      CAF_CHECK(restarts(proto::RETRY_ON_FAILURE, why, true));
      CAF_CHECK(!restarts(proto::RETRY_ON_LOSS, why, true));
    }
    // A lost node may have started the attempt without reporting it.
    CAF_CHECK(!restarts(proto::RETRY_NEVER, proto::LEASE_EXPIRED, false));
    CAF_CHECK(restarts(proto::RETRY_NEVER, proto::REFUSED_BY_NODE, false));
  }
}

CAF_TEST(an attempt timeout is no try if the attempt has saved something new) {
  for (auto format : {dependencies_format, tables_format}) {
    use_format(format);
    proto::RetryPolicy policy;
    policy.set_attempts(1);
    begin(policy);
    auto time_out = [&] {
      save_text("state");
      auto x = ending(id, attempt, proto::FAILED);
      x.set_reason(proto::ATTEMPT_TIMEOUT);
      finish(x);
      return row(id).state();
    };
    CAF_CHECK(time_out() == proto::WAITING);
    lease(id, ++attempt);
    CAF_CHECK(time_out() == proto::FAILED);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
