// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The features that version 0.13 has stored in the sample `28-features`
// continue to work. The comment on each check describes its part of the data.

#include "tests/process/support/stored_data.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : stored_data {
  /// One event has started a run from its trigger's backlog, and another waits
  /// for the node `w`. A piece of etl/nightly has failed, and ops/alert has run
  /// for that. lab/mail waits for the end of the task `reported`.
  void check_triggers() {
    CAF_CHECK(prints_soon({"status"}, "trigger ops/deploy waits"));
    CAF_CHECK(succeeds({"emit", "release", "--key", "r2"}));
    CAF_CHECK(succeeds({"forget", "w"}));
    CAF_CHECK(prints_soon({"trigger", "history", "ops/deploy"}, "v2"));
    CAF_CHECK_EQUAL(firings_of("ops/deploy"), 2);
    CAF_CHECK(prints({"trigger", "show", "shop/late"}, "web1"));

    const std::string cause = "price, piece 1, on single, exit 1: row 7";
    CAF_CHECK(prints_soon({"status"}, cause));
    CAF_CHECK(prints({"flow", "list"}, cause));
    CAF_CHECK(succeeds({"trigger", "fire", "etl/nightly"}));
    CAF_CHECK(eventually([&] { return firings_of("ops/alert") == 2; }));

    CAF_CHECK(prints({"tasks", "--name=reported", "--state=waiting"}, "1.1.7"));
    CAF_CHECK(succeeds({"cancel", "reported"}));
    CAF_CHECK(prints_soon({"trigger", "history", "lab/mail"}, "succeeded"));
  }

  /// The second run of shop/single is queued behind the first, a result of
  /// shop/large is lost, and a backfill has failed. A job of p/two, and a piece
  /// and the priority of lab/sweep were changed. p/files has an input.
  void check_flows() {
    CAF_CHECK(
      prints({"flow", "start", "shop/single", "--key", "first"}, "4.1.1\n"));
    CAF_CHECK(prints({"task", "4.1.4", "--json"}, R"("queued":true)"));
    for (const std::string id : {"4.1.1", "4.1.4"}) {
      CAF_CHECK(prints_soon({"flow", "status", id}, "waits for approval"));
      CAF_CHECK(succeeds({"resume", id + "/gate"}));
      CAF_CHECK(has_result(id, "year 2027"));
    }
    CAF_CHECK(succeeds({"resume", "shop/large/use"}));
    CAF_CHECK(prints_soon({"task", "shop/large/read"}, "16 KiB"));
    CAF_CHECK(prints({"flow", "backfill", "shop/daily", "--from", "2026-12-02",
                      "--to", "2026-12-02"},
                     "failed before"));
    CAF_CHECK(succeeds({"resume", "p/two/b"}));
    CAF_CHECK(prints_soon({"logs", "p/two/b"}, "later"));
    CAF_CHECK(succeeds({"retry", "lab/sweep"}));
    CAF_CHECK(prints_soon({"logs", "lab/sweep/fit/0"}, "kept"));
    CAF_CHECK(prints({"task", "lab/sweep/fit/0", "--json"}, R"("priority":3)"));
    CAF_CHECK(succeeds({"flow", "start", "p/files"}));
    CAF_CHECK(has_result("p/files", "stored code"));
  }

  /// `back` was rolled back after a failed deploy, `off` is stopped, `trial` is
  /// in the middle of a deploy with overlap, and `cat` has had two inputs.
  void check_services() {
    CAF_CHECK(
      prints_soon({"status"}, "service back was rolled back to revision 2"));
    CAF_CHECK(prints({"status"}, "service off is stopped"));
    CAF_CHECK(
      prints({"status"}, "service trial: revision 2 is being deployed"));
    CAF_CHECK(prints({"service", "list"}, "(1 failed)"));
    CAF_CHECK(prints({"service", "show", "off"}, "shop.example.org"));
    CAF_CHECK(prints({"service", "show", "off", "--json"}, "PASSWORD"));
    CAF_CHECK(
      prints({"service", "show", "counter"}, R"("hangTimeoutMs":"420000")"));
    CAF_CHECK(
      prints({"service", "rollback", "--wait", "trial"}, "1 of 1 ready"));
    CAF_CHECK(prints({"service", "show", "trial"}, R"("sleep","1001")"));
    CAF_CHECK(prints({"service", "rollback", "back"}, "stays at revision 2"));
    CAF_CHECK(prints({"service", "rollback", "back"}, "of revision 1"));
    CAF_CHECK(prints({"service", "show", "cat"}, R"("stopsMain":true)"));
    CAF_CHECK(prints_soon({"service", "logs", "cat", "--tail=1"}, "second"));
    CAF_CHECK(succeeds({"service", "rollback", "cat"}));
    CAF_CHECK(prints_soon({"service", "logs", "cat", "--tail=1"}, "first"));
  }

  /// The member ann has a trigger with a calendar, bo is revoked, and `cloud`
  /// is a fleet. The product lab has limits, and `capped` a full queue.
  void check_people_and_products() {
    CAF_CHECK(prints({"member", "list", "--json"}, R"("products":["lab"])"));
    CAF_CHECK(
      prints({"trigger", "show", "lab/yearly", "--json"}, R"("owner":"ann")"));
    CAF_CHECK(prints({"trigger", "show", "lab/holidays"}, "2030-01-01"));
    CAF_CHECK(prints({"tls", "list", "--json"}, R"("isRevoked":true)"));
    CAF_CHECK(prints({"tls", "list", "--json"}, R"("FLEET","name":"cloud")"));
    CAF_CHECK(prints({"products", "--json"},
                     R"({"share":3,"maxSlots":12,"maxFileBytes":"1073741824",)"
                     R"("historyMs":"7776000000"})"));
    CAF_CHECK(prints({"usage", "--by=owner", "--json"},
                     R"("lostSlotHours":0.0259797)"));
    CAF_CHECK(prints({"tasks", "--owner=root"}, "urgent"));
    auto more = coppice({"run", "--product=capped", "--", "true"});
    CAF_CHECK(more.err.find("cap on unfinished tasks") != std::string::npos);
  }

  /// The names of the tasks tell what has happened to them. `parent` has
  /// submitted `child`, and `outdated` was changed while it ran.
  void check_ended_tasks() {
    CAF_CHECK(prints({"task", "preempted", "--json"}, "PREEMPTED"));
    // The output was only on the node.
    CAF_CHECK(is_restored || prints({"logs", "preempted"}, "attempt 2"));
    CAF_CHECK(has_result("adopted", "after"));
    CAF_CHECK(prints({"tasks", "--failed"}, "last output: slow"));
    CAF_CHECK(prints({"task", "child"}, "2.1.2"));
    CAF_CHECK(prints({"task", "outdated"}, "before its last change"));
    CAF_CHECK(output_of("large", "large").size() == 5'000'000);
    CAF_CHECK(output_of("large", "out/text") == "stored code\n");
    CAF_CHECK(coppice({"get", "removed"}).err.ends_with("were removed\n"));
    CAF_CHECK(prints({"files"}, "4.8 MiB  1.0 GiB"));
  }

  /// Each of these tasks succeeds only with what it has stored:
  /// - `paged`: a folder as its checkpoint
  /// - `linked`: hard links in the restart files of its failed attempt
  /// - `fallback`: the older of its two checkpoints
  /// - `prepared`: a setup and a read-only input
  /// - `changed` and `pieces`: their changes
  void check_retries() {
    CAF_CHECK(prints({"regenerations", "2.1.12"}, "regenerated after"));
    CAF_CHECK(prints(
      {"run", "--name=changed", "--key=k", "--attempts=1", "--", "false"},
      "2.1.13"));
    CAF_CHECK(prints({"task", "changed"}, "keep unset -> 90d"));
    for (const auto* verb : {"retry", "watch"})
      CAF_CHECK(succeeds({verb, "paged", "linked", "fallback", "prepared",
                          "changed", "pieces"}));
    CAF_CHECK(has_result("paged", "page-7"));
    CAF_CHECK(has_result("fallback", "from-1"));
    CAF_CHECK(prints({"logs", "prepared"}, "prepared\nstored code"));
    CAF_CHECK(prints({"logs", "pieces/1"}, "own 1"));
  }

  /// The piece of `grown` has run out of memory, and has waited for a larger
  /// node. `private` succeeds only with its private variable. `dependent` must
  /// never start twice, so a restore pauses it. The node was killed just after
  /// the submit of `last`.
  void check_waiting_tasks() {
    CAF_CHECK(prints_soon({"explain", "secret"}, "has the secret PASSWORD"));
    CAF_CHECK(!prints({"task", "private", "--json"}, "kept"));
    CAF_CHECK(succeeds({"change", "private", "--in=0s"}));
    CAF_CHECK(prints({"task", "dependent", "--json"}, R"("paused":true)")
              == is_restored);
    if (is_restored)
      CAF_CHECK(succeeds({"resume", "dependent"}));
    else
      CAF_CHECK(has_result("last", "only-in-wal"));
    CAF_CHECK(prints({"explain", "dependent"}, "task 2.1.19 to succeed"));
    CAF_CHECK(succeeds({"resume", "gate"}));
    CAF_CHECK(succeeds({"watch", "grown", "private", "dependent"}));
    CAF_CHECK(prints({"task", "grown/0"}, "of 32.0 MiB, too little"));
    CAF_CHECK(prints({"task", "grown/0"}, "of 64.0 MiB"));
    CAF_CHECK(prints({"task", "grown", "--json"}, R"("largest":{"peakMemory)"));
  }

  void check_features(source from) {
    open("28-features", 1'799'217'510, from);
    check_tasks(31);
    check_people_and_products();
    check_ended_tasks();
    check_services();
    check_triggers();
    check_flows();
    check_retries();
    check_waiting_tasks();
    CAF_CHECK_EQUAL(node.stop(), 0);
    auto checked = run_coppice({"check", node.data().string()});
    CAF_CHECK_EQUAL(checked.code, 0);
    CAF_CHECK(checked.out.find("no checksums") == std::string::npos);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_features_tests, fixture)

CAF_TEST(the features in a data folder of format 28 work) {
  check_features(source::folder);
}

CAF_TEST(the features in a backup of format 28 work) {
  check_features(source::backup);
}

CAF_TEST_FIXTURE_SCOPE_END()
