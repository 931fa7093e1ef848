// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Data of an earlier version opens completely.

#include "tests/process/support/stored_data.hpp"

#include <caf/test/unit_test.hpp>

#include <filesystem>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

namespace fs = std::filesystem;

/// Shortly after the data was stored, in seconds since 1970. Much of it is kept
/// for a few days only.
constexpr int64_t stored_at = 1'797'796'200;

struct fixture : stored_data {
  fixture() {
    set_date(stored_at);
  }

  void check_counter() {
    auto token = coppice({"token", "create", "new", "--role", "operator"}).out;
    token.pop_back();
    CAF_CHECK(
      eventually([&] { return ask(token, "GET /s/visits").body == "3\n"; }));
    // This was the third request.
    auto again = ask(token, "POST /s/visits/add",
                     "Idempotency-Key: v3\r\nContent-Length: 0\r\n");
    CAF_CHECK_EQUAL(again.body, "3\n");
    CAF_CHECK_EQUAL(ask(token, "GET /s/visits").body, "3\n");
  }

  void check(const fs::path& from) {
    start();
    check_tasks(from / "tasks.json", 27);
    auto token = read_file(from / "token");
    token.erase(token.find_last_not_of('\n') + 1);
    CAF_CHECK(
      eventually([&] { return ask(token, "GET /v1/tasks").status == 200; }));
    check_counter();
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  bool says(std::vector<std::string> words, const char* text) {
    return coppice(std::move(words)).out.find(text) != std::string::npos;
  }

  void check_format_24() {
    start();
    check_tasks(formats / "24/tasks.json", 7);
    CAF_CHECK(says({"tasks", "--name=reported", "--state=waiting"}, "1.1.2"));
    CAF_CHECK(says({"task", "1.1.1"}, "exec true"));
    CAF_CHECK(
      says({"trigger", "show", "lab/sync", "--json"}, R"("count":"4")"));
    CAF_CHECK_EQUAL(coppice({"cancel", "1.1.2"}).code, 0);
    CAF_CHECK(eventually([&] {
      return says({"trigger", "history", "lab/mail"}, "succeeded");
    }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  void check_format_25() {
    start();
    check_tasks(formats / "25/tasks.json", 3);
    CAF_CHECK(says({"member", "list", "--json"}, R"("products":["lab"])"));
    CAF_CHECK(
      says({"trigger", "show", "lab/owned", "--json"}, R"("owner":"root?")"));
    CAF_CHECK(!says({"task", "1.1.2", "--json"}, "kept"));
    CAF_CHECK_EQUAL(coppice({"change", "1.1.2", "--in=0s"}).code, 0);
    CAF_CHECK(eventually([&] { return says({"logs", "1.1.2"}, "kept"); }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// @param is_restored A restore pauses the task that must never start twice.
  void check_format_26(bool is_restored) {
    start();
    check_tasks(formats / "26/tasks.json", 4);
    CAF_CHECK(says({"task", "1.1.3", "--json"}, "RETRY_NEVER"));
    CAF_CHECK_EQUAL(says({"task", "1.1.3", "--json"}, R"("paused":true)"),
                    is_restored);
    if (is_restored)
      CAF_CHECK_EQUAL(coppice({"resume", "1.1.3"}).code, 0);
    CAF_CHECK(says({"explain", "1.1.3"}, "waits for task 1.1.2 to succeed"));
    CAF_CHECK(eventually([&] {
      return says({"explain", "1.1.4"}, "private queue");
    }));
    CAF_CHECK_EQUAL(coppice({"resume", "1.1.2"}).code, 0);
    CAF_CHECK(eventually([&] { return says({"logs", "1.1.3"}, "kept"); }));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  void check_format_27() {
    start();
    check_tasks(formats / "27/tasks.json", 1);
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.1"}).code, 0);
    CAF_CHECK(eventually([&] { return says({"logs", "1.1.3"}, "kept"); }));
    CAF_CHECK(says({"task", "1.1.3", "--json"}, R"("priority":3)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// A task and a distributed job were changed while they ran. One product has
  /// a calendar of its own, and another a full queue.
  void check_format_28() {
    start();
    check_tasks(formats / "28/tasks.json", 7);
    CAF_CHECK(says({"products"}, "90d"));
    CAF_CHECK(says({"task", "child"}, "1.1.6"));
    CAF_CHECK(says({"task", "culprit"}, "has crashed a node"));
    CAF_CHECK(
      says({"service", "show", "counter"}, R"("hangTimeoutMs":"420000")"));
    CAF_CHECK(says({"task", "1.1.1"}, "before its last change"));
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.2"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "1.1.2"}).code, 0);
    CAF_CHECK(!says({"task", "1.1.2"}, "before its last change"));
    // It succeeds only with the hard links that its failed attempt has left.
    CAF_CHECK_EQUAL(coppice({"retry", "1.1.4"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "1.1.4"}).code, 0);
    CAF_CHECK(says({"trigger", "list"}, "p/yearly"));
    CAF_CHECK(says({"trigger", "show", "p/holidays"}, "2030-01-01"));
    CAF_CHECK(says({"task", "2.1.1"}, "started    by bo"));
    auto more = coppice({"run", "--product=capped", "--", "true"});
    CAF_CHECK(more.err.find("cap on unfinished tasks") != std::string::npos);
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// A paused trigger has an event in its backlog, a paused command will fail,
  /// and a task has a satisfied dependency.
  void check_format_29() {
    start();
    check_tasks(formats / "29/tasks.json", 3);
    CAF_CHECK_EQUAL(coppice({"trigger", "resume", "shop/receipt"}).code, 0);
    CAF_CHECK(eventually([&] {
      return says({"logs", "shop/receipt"}, "a  b none");
    }));
    CAF_CHECK_EQUAL(coppice({"resume", "once"}).code, 0);
    CAF_CHECK_EQUAL(coppice({"watch", "once"}).code, 1);
    CAF_CHECK(says({"task", "once", "--json"}, R"("tries":1,)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }
};

constexpr int64_t format_24_at = 1'798'692'335;

constexpr int64_t format_25_at = 1'798'706'964;

constexpr int64_t format_26_at = 1'798'731'721;

constexpr int64_t format_27_at = 1'798'832'531;

constexpr int64_t format_28_at = 1'798'957'945;

constexpr int64_t format_29_at = 1'799'169'070;

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_data_tests, fixture)

CAF_TEST(a data folder of format 1 opens whole) {
  auto from = formats / "1";
  unpack(from / "data.tar.zst");
  check(from);
}

CAF_TEST(a backup of format 1 opens whole) {
  auto from = formats / "1";
  restore(from / "backup.coppice.zst");
  check(from);
}

CAF_TEST(a task goes on from a checkpoint of format 1) {
  unpack(formats / "1/checkpoint.tar.zst");
  node.set_clock("");
  node.start();
  auto attempts = node.data() / "work/shard-0/attempts";
  CAF_CHECK(eventually(
    [&] { return read_file(attempts / "1.1.1.2/checkpoint") == "42\n"; }));
}

CAF_TEST(a data folder of format 24 opens whole) {
  set_date(format_24_at);
  unpack(formats / "24/data.tar.zst");
  check_format_24();
}

CAF_TEST(a backup of format 24 opens whole) {
  set_date(format_24_at);
  restore(formats / "24/backup.coppice.zst");
  check_format_24();
}

CAF_TEST(a data folder of format 25 opens whole) {
  set_date(format_25_at);
  unpack(formats / "25/data.tar.zst");
  check_format_25();
}

CAF_TEST(a backup of format 25 opens whole) {
  set_date(format_25_at);
  restore(formats / "25/backup.coppice.zst");
  check_format_25();
}

CAF_TEST(a data folder of format 26 opens whole) {
  set_date(format_26_at);
  unpack(formats / "26/data.tar.zst");
  check_format_26(false);
}

CAF_TEST(a backup of format 26 opens whole) {
  set_date(format_26_at);
  restore(formats / "26/backup.coppice.zst");
  check_format_26(true);
}

CAF_TEST(a data folder of format 27 opens whole) {
  set_date(format_27_at);
  unpack(formats / "27/data.tar.zst");
  check_format_27();
}

CAF_TEST(a backup of format 27 opens whole) {
  set_date(format_27_at);
  restore(formats / "27/backup.coppice.zst");
  check_format_27();
}

CAF_TEST(a data folder of format 28 opens whole) {
  set_date(format_28_at);
  unpack(formats / "28/data.tar.zst");
  check_format_28();
}

CAF_TEST(a backup of format 28 opens whole) {
  set_date(format_28_at);
  restore(formats / "28/backup.coppice.zst");
  check_format_28();
}

CAF_TEST(a data folder of format 29 opens whole) {
  set_date(format_29_at);
  unpack(formats / "29/data.tar.zst");
  check_format_29();
}

CAF_TEST(a backup of format 29 opens whole) {
  set_date(format_29_at);
  restore(formats / "29/backup.coppice.zst");
  check_format_29();
}

CAF_TEST_FIXTURE_SCOPE_END()
