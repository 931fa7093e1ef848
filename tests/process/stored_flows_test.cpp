// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Flows, triggers and events that an earlier version stored continue to work.
// The comment on each `check_format_N` describes the stored data.

#include "tests/process/support/stored_data.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : stored_data {
  /// Returns whether a command prints *text*.
  bool prints(std::vector<std::string> words, const std::string& text) {
    return coppice(std::move(words)).out.find(text) != std::string::npos;
  }

  bool has_result(const std::string& id, const std::string& text) {
    return eventually([&] {
      return prints({"task", id, "--json"}, R"("result":")" + text + '"');
    });
  }

  ptrdiff_t firings_of(const std::string& trigger) {
    auto lines = coppice({"trigger", "history", trigger, "--json"}).out;
    return std::count(lines.begin(), lines.end(), '\n');
  }

  /// Checks that applying the stored definitions again changes only their
  /// default for retries, and that only once.
  void check_definitions() {
    const std::vector<std::string> words{"apply", formats / "8/night.toml",
                                         formats / "8/triggers.toml"};
    std::istringstream changes{coppice(words).out};
    for (std::string line; std::getline(changes, line);)
      CAF_CHECK(!line.starts_with(' ')
                || line.ends_with(" changes once_by_default"));
    auto output = coppice(words).out;
    for (std::string name :
         {"bank/night", "shop/receipt", "ops/wide", "ops/paused", "holidays"})
      CAF_CHECK(output.find(name + " is unchanged") != std::string::npos);
    CAF_CHECK(
      prints({"trigger", "show", "ops/paused", "--json"}, R"("paused":true)"));
  }

  /// Checks that the stored idempotency keys still prevent duplicates.
  void check_keys() {
    CAF_CHECK(
      prints({"flow", "start", "bank/night", "--key", "first"}, "1.1.1\n"));
    for (std::string order : {"17", "18"})
      CAF_CHECK_EQUAL(
        coppice({"emit", "order-paid", "--key", "o" + order, "--data",
                 R"({"amount": 200, "order": "again)" + order + "\"}"})
          .code,
        0);
    CAF_CHECK(prints({"events"}, "again18"));
    CAF_CHECK(!prints({"events"}, "again17"));
    CAF_CHECK(eventually([&] { return firings_of("shop/receipt") == 2; }));
  }

  void check_format_8() {
    start();
    check_tasks(formats / "8/tasks.json", 6);
    check_definitions();
    check_keys();
    CAF_CHECK(prints({"task", "3.1.9", "--json"},
                     R"("pieces":{"count":2000,"first":"3.1.10"})"));
    CAF_CHECK_EQUAL(coppice({"resume", "1.1.1/report"}).code, 0);
    CAF_CHECK(has_result("1.1.1", "done 2026-12-24"));
    CAF_CHECK_EQUAL(coppice({"retry", "3.1.7"}).code, 0);
    CAF_CHECK(has_result("3.1.7", "page-41"));
    CAF_CHECK(
      eventually([&] { return ask("none", "GET /s/visits").body == "3\n"; }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// One event has started a run from its trigger's backlog, and another waits
  /// for the node `w`.
  void check_format_9() {
    start();
    check_tasks(formats / "9/tasks.json", 1);
    CAF_CHECK(eventually(
      [&] { return prints({"status"}, "trigger ops/deploy waits"); }));
    CAF_CHECK(prints({"status"}, "trigger shop/broken cannot start"));
    CAF_CHECK_EQUAL(coppice({"emit", "release", "--key", "r2"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"forget", "w"}).code, 0);
    CAF_CHECK(eventually([&] {
      return prints({"trigger", "history", "ops/deploy"}, "v2");
    }));
    CAF_CHECK_EQUAL(firings_of("ops/deploy"), 2);
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The run 1.1.8 is queued behind 1.1.5, and a result of 1.1.11 is lost.
  void check_format_10() {
    start();
    check_tasks(formats / "10/tasks.json", 5);
    CAF_CHECK(prints({"task", "1.1.8", "--json"}, R"("queued":true)"));
    for (std::string run : {"1.1.5", "1.1.8"}) {
      CAF_CHECK(eventually([&] {
        return prints({"flow", "status", run}, "resume");
      }));
      CAF_CHECK_EQUAL(coppice({"resume", run + "/gate"}).code, 0);
      CAF_CHECK(has_result(run, "year 2026"));
    }
    CAF_CHECK_EQUAL(coppice({"resume", "1.1.11/use"}).code, 0);
    CAF_CHECK(eventually([&] {
      return prints({"task", "1.1.11/read"}, "16 KiB");
    }));
    CAF_CHECK(prints({"trigger", "show", "shop/late"}, "web1"));
    CAF_CHECK(prints({"task", "1.1.17"}, "false"));
    CAF_CHECK(
      prints({"flow", "start", "shop/typo", "--key", "first"}, "1.1.17\n"));
    CAF_CHECK(prints({"flow", "backfill", "shop/daily", "--from", "2026-12-02",
                      "--to", "2026-12-02"},
                     "failed before"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// Both tasks were adopted; 1.1.2 saved a checkpoint before that, and one
  /// after.
  void check_format_11() {
    start();
    check_tasks(formats / "11/tasks.json", 2);
    CAF_CHECK(has_result("1.1.2", "after"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The service `back` was rolled back after a failed deploy, `off` is
  /// stopped, and `trial` is in the middle of a deploy with overlap.
  void check_format_12() {
    start();
    check_tasks(formats / "12/tasks.json", 1);
    CAF_CHECK(eventually([&] {
      return prints({"status"}, "service back was rolled back to revision 2");
    }));
    CAF_CHECK(prints({"status"}, "service off is stopped"));
    CAF_CHECK(
      prints({"status"}, "service trial: revision 2 is being deployed"));
    CAF_CHECK(prints({"service", "list"}, "1 (1 failed)"));
    CAF_CHECK(prints({"service", "show", "off"}, "shop.example.org"));
    CAF_CHECK(
      prints({"service", "rollback", "--wait", "trial"}, "1 of 1 ready"));
    CAF_CHECK(prints({"service", "show", "trial"}, R"("sleep","1001")"));
    CAF_CHECK(prints({"service", "rollback", "back"}, "stays at revision 2"));
    CAF_CHECK(prints({"service", "rollback", "back"}, "of revision 1"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// A piece of etl/nightly has failed, and ops/alert has run for that. Then a
  /// task has timed out.
  void check_format_13() {
    const std::string cause = "price, piece 1, on single, exit 1: row 7";
    start();
    check_tasks(formats / "13/tasks.json", 3);
    CAF_CHECK(eventually([&] { return prints({"status"}, cause); }));
    CAF_CHECK(prints({"flow", "list"}, cause));
    CAF_CHECK(
      prints({"tasks", "--failed", "--limit", "1"}, "last output: slow"));
    CAF_CHECK(eventually([&] {
      return prints({"logs", "1.1.1/price/1"}, "row 7");
    }));
    coppice({"trigger", "fire", "etl/nightly"});
    CAF_CHECK(eventually([&] { return firings_of("ops/alert") == 2; }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The client ann is revoked. A task and a service wait for a secret.
  void check_format_14() {
    start();
    check_tasks(formats / "14/tasks.json", 1);
    CAF_CHECK(prints({"tls", "list", "--json"}, R"("isRevoked":true)"));
    CAF_CHECK(eventually([&] {
      return prints({"explain", "1.1.1"}, "has the secret PASSWORD");
    }));
    CAF_CHECK(prints({"service", "show", "daemon", "--json"}, "PASSWORD"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// A piece has run out of memory, and waits for more than the node has.
  void check_format_15() {
    start();
    check_tasks(formats / "15/tasks.json", 1);
    CAF_CHECK(eventually([&] {
      return prints({"explain", "1.1.1/1"}, "it needs 64 MiB and 1 GPU");
    }));
    CAF_CHECK(prints({"task", "1.1.1/1"}, "of 32.0 MiB, too little"));
    CAF_CHECK(prints({"task", "1.1.1", "--json"}, R"("largest":{"peakMemory)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The data has outputs, a folder as a checkpoint, and the input of a flow.
  void check_format_16() {
    start();
    check_tasks(formats / "16/tasks.json", 2);
    auto to = folder.path() / "got";
    CAF_CHECK_EQUAL(coppice({"get", "1.1.1", "--to", to}).code, 0);
    CAF_CHECK(test::read_file(to / "out/text") == "stored code\n");
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.2"}).code, 0);
    CAF_CHECK(has_result("1.1.2", "page-7"));
    auto run = coppice({"flow", "start", "p/files"}).out;
    CAF_CHECK(has_result(run.substr(0, run.find('\n')), "stored code"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// 1.1.1 was regenerated, then cancelled. It fails on its last checkpoint,
  /// and succeeds on the one before. 1.1.2 has left a process behind.
  void check_format_18() {
    start();
    check_tasks(formats / "18/tasks.json", 2);
    CAF_CHECK(prints({"regenerations", "1.1.1"}, "by hand"));
    CAF_CHECK(prints({"task", "1.1.2"}, "may be incomplete"));
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.1"}).code, 0);
    CAF_CHECK(has_result("1.1.1", "from-1"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  void check_format_19() {
    start();
    check_tasks(formats / "19/tasks.json", 2);
    CAF_CHECK(prints({"files", "1.1.1"}, "answer"));
    CAF_CHECK_EQUAL(node.stop(), 0);
    auto checked = run_coppice({"check", node.data().string()});
    CAF_CHECK_EQUAL(checked.code, 0);
    CAF_CHECK(checked.out.find("no checksums") == std::string::npos);
  }

  void check_format_20() {
    start();
    check_tasks(formats / "20/tasks.json", 2);
    CAF_CHECK(prints({"task", "1.1.1", "--json"}, "PREEMPTED"));
    CAF_CHECK(prints({"task", "1.1.1"}, "by root?"));
    CAF_CHECK(prints({"tasks", "--owner=root"}, "1.1.2"));
    CAF_CHECK(prints({"products", "--json"}, R"({"share":3,"maxSlots":2})"));
    CAF_CHECK(prints({"usage", "--by=owner", "--json"},
                     R"("name":"root?","slotHours":0.0023119)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// Both attempts of 1.1.1 ran on a fleet, and the service has had two inputs.
  /// 1.1.2 has a setup.
  void check_format_21() {
    start();
    check_tasks(formats / "21/tasks.json", 2);
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.2"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "1.1.2"}).code, 0);
    CAF_CHECK(prints({"logs", "1.1.2"}, "prepared"));
    CAF_CHECK(prints({"logs", "1.1.1"}, "attempt 2"));
    CAF_CHECK(prints({"service", "show", "cat"}, R"("stopsMain":true)"));
    CAF_CHECK(eventually([&] {
      return prints({"service", "logs", "cat"}, "second");
    }));
    CAF_CHECK_EQUAL(coppice({"service", "rollback", "cat"}).code, 0);
    CAF_CHECK(eventually([&] {
      return prints({"service", "logs", "cat"}, "first");
    }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The output of 1.1.1 and the read-only input of 1.1.3 are chunk files.
  void check_format_22() {
    start();
    check_tasks(formats / "22/tasks.json", 3);
    auto got = node.data().parent_path() / "got";
    CAF_CHECK_EQUAL(coppice({"get", "1.1.1", "--to", got.string()}).code, 0);
    CAF_CHECK_EQUAL(std::filesystem::file_size(got / "large"), 5'000'000u);
    CAF_CHECK(coppice({"get", "1.1.2"}).err.ends_with("were removed\n"));
    CAF_CHECK(prints({"files"}, "lab      4.9 MiB  1.0 GiB"));
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.3"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "1.1.3"}).code, 0);
    CAF_CHECK(prints({"logs", "1.1.3"}, "shared"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// 1.1.1, a piece of 1.1.2 and a job of 1.1.5 were changed. Another job has
  /// started from scratch, and a piece of 1.1.8 was cancelled before its turn.
  void check_format_23() {
    start();
    check_tasks(formats / "23/tasks.json", 4);
    CAF_CHECK(
      prints({"run", "--key=k", "--attempts=1", "--", "false"}, "1.1.1"));
    CAF_CHECK(prints({"task", "1.1.1"}, "keep unset -> 90d"));
    CAF_CHECK(prints({"files", "1.1.5/a", "--checkpoint"}, "checkpoint"));
    CAF_CHECK(prints({"task", "1.1.8/3"}, "cancelled"));
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.1", "1.1.2"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"resume", "1.1.5/b"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "1.1.1", "1.1.2", "1.1.5"}).code, 0);
    CAF_CHECK(prints({"logs", "1.1.1"}, "changed"));
    CAF_CHECK(prints({"logs", "1.1.2/1"}, "own 1"));
    CAF_CHECK(prints({"logs", "1.1.5/b"}, "later"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }
};

constexpr int64_t format_23_at = 1'798'686'773;

constexpr int64_t format_22_at = 1'798'670'769;

constexpr int64_t format_21_at = 1'798'593'233;

constexpr int64_t format_20_at = 1'798'547'446;

constexpr int64_t format_19_at = 1'798'519'164;

constexpr int64_t format_18_at = 1'798'514'834;

constexpr int64_t format_17_at = 1'798'408'538;

constexpr int64_t format_16_at = 1'798'318'915;

constexpr int64_t format_15_at = 1'798'305'800;

constexpr int64_t format_14_at = 1'798'282'500;

constexpr int64_t format_13_at = 1'798'270'400;

constexpr int64_t format_12_at = 1'798'255'000;

constexpr int64_t format_11_at = 1'798'238'900;

constexpr int64_t format_10_at = 1'798'227'300;

constexpr int64_t format_9_at = 1'798'203'400;

constexpr int64_t format_8_at = 1'798'167'400;

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_flows_tests, fixture)

CAF_TEST(a data folder of format 8 opens whole) {
  set_date(format_8_at);
  unpack(formats / "8/data.tar.zst");
  check_format_8();
}

CAF_TEST(a backup of format 8 opens whole) {
  set_date(format_8_at);
  restore(formats / "8/backup.coppice.zst");
  check_format_8();
}

CAF_TEST(a data folder of format 9 opens whole) {
  set_date(format_9_at);
  unpack(formats / "9/data.tar.zst");
  check_format_9();
}

CAF_TEST(a backup of format 9 opens whole) {
  set_date(format_9_at);
  restore(formats / "9/backup.coppice.zst");
  check_format_9();
}

CAF_TEST(a data folder of format 10 opens whole) {
  set_date(format_10_at);
  unpack(formats / "10/data.tar.zst");
  check_format_10();
}

CAF_TEST(a backup of format 10 opens whole) {
  set_date(format_10_at);
  restore(formats / "10/backup.coppice.zst");
  check_format_10();
}

CAF_TEST(a data folder of format 11 opens whole) {
  set_date(format_11_at);
  unpack(formats / "11/data.tar.zst");
  check_format_11();
}

CAF_TEST(a backup of format 11 opens whole) {
  set_date(format_11_at);
  restore(formats / "11/backup.coppice.zst");
  check_format_11();
}

CAF_TEST(a data folder of format 12 opens whole) {
  set_date(format_12_at);
  unpack(formats / "12/data.tar.zst");
  check_format_12();
}

CAF_TEST(a backup of format 12 opens whole) {
  set_date(format_12_at);
  restore(formats / "12/backup.coppice.zst");
  check_format_12();
}

CAF_TEST(a data folder of format 13 opens whole) {
  set_date(format_13_at);
  unpack(formats / "13/data.tar.zst");
  check_format_13();
}

CAF_TEST(a backup of format 13 opens whole) {
  set_date(format_13_at);
  restore(formats / "13/backup.coppice.zst");
  check_format_13();
}

CAF_TEST(a data folder of format 14 opens whole) {
  set_date(format_14_at);
  unpack(formats / "14/data.tar.zst");
  check_format_14();
}

CAF_TEST(a backup of format 14 opens whole) {
  set_date(format_14_at);
  restore(formats / "14/backup.coppice.zst");
  check_format_14();
}

CAF_TEST(a data folder of format 15 opens whole) {
  set_date(format_15_at);
  unpack(formats / "15/data.tar.zst");
  check_format_15();
}

CAF_TEST(a backup of format 15 opens whole) {
  set_date(format_15_at);
  restore(formats / "15/backup.coppice.zst");
  check_format_15();
}

CAF_TEST(a data folder of format 16 opens whole) {
  set_date(format_16_at);
  unpack(formats / "16/data.tar.zst");
  check_format_16();
}

CAF_TEST(a backup of format 16 opens whole) {
  set_date(format_16_at);
  restore(formats / "16/backup.coppice.zst");
  check_format_16();
}

CAF_TEST(a data folder of format 17 opens whole) {
  set_date(format_17_at);
  unpack(formats / "17/data.tar.zst");
  start();
  check_tasks(formats / "17/tasks.json", 2);
  // The node was killed when nothing but the file `wal` had this task.
  CAF_CHECK(has_result("1.1.3", "only-in-wal"));
  CAF_CHECK_EQUAL(node.stop(), 0);
}

CAF_TEST(a backup of format 17 opens whole) {
  set_date(format_17_at);
  restore(formats / "17/backup.coppice.zst");
  start();
  check_tasks(formats / "17/tasks.json", 2);
  CAF_CHECK_EQUAL(node.stop(), 0);
}

CAF_TEST(a data folder of format 18 opens whole) {
  set_date(format_18_at);
  unpack(formats / "18/data.tar.zst");
  check_format_18();
}

CAF_TEST(a backup of format 18 opens whole) {
  set_date(format_18_at);
  restore(formats / "18/backup.coppice.zst");
  check_format_18();
}

CAF_TEST(a data folder of format 19 opens whole) {
  set_date(format_19_at);
  unpack(formats / "19/data.tar.zst");
  check_format_19();
}

CAF_TEST(a backup of format 19 opens whole) {
  set_date(format_19_at);
  restore(formats / "19/backup.coppice.zst");
  check_format_19();
}

CAF_TEST(a data folder of format 20 opens whole) {
  set_date(format_20_at);
  unpack(formats / "20/data.tar.zst");
  check_format_20();
}

CAF_TEST(a backup of format 20 opens whole) {
  set_date(format_20_at);
  restore(formats / "20/backup.coppice.zst");
  check_format_20();
}

CAF_TEST(a data folder of format 21 opens whole) {
  set_date(format_21_at);
  unpack(formats / "21/data.tar.zst");
  check_format_21();
}

CAF_TEST(a backup of format 21 opens whole) {
  set_date(format_21_at);
  restore(formats / "21/backup.coppice.zst");
  check_format_21();
}

CAF_TEST(a data folder of format 22 opens whole) {
  set_date(format_22_at);
  unpack(formats / "22/data.tar.zst");
  check_format_22();
}

CAF_TEST(a backup of format 22 opens whole) {
  set_date(format_22_at);
  restore(formats / "22/backup.coppice.zst");
  check_format_22();
}

CAF_TEST(a data folder of format 23 opens whole) {
  set_date(format_23_at);
  unpack(formats / "23/data.tar.zst");
  check_format_23();
}

CAF_TEST(a backup of format 23 opens whole) {
  set_date(format_23_at);
  restore(formats / "23/backup.coppice.zst");
  check_format_23();
}

CAF_TEST_FIXTURE_SCOPE_END()
