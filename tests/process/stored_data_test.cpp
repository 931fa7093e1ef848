// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The data of each release opens completely, reaches the newest format, and
// finishes its waiting work. The comment on each `check_format_N` describes the
// sample.

#include "tests/process/support/stored_data.hpp"

#include <caf/test/unit_test.hpp>

#include <sstream>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : stored_data {
  /// Two tasks wait for a label, 3.1.1 runs for ever, and 3.1.2 waits for its
  /// second try.
  void check_format_1(source from) {
    open("1", 1'797'796'225, from);
    check_tasks(27);
    auto token = read_file(sample / "token");
    token.erase(token.find_last_not_of('\n') + 1);
    CAF_CHECK(
      eventually([&] { return ask(token, "GET /v1/tasks").status == 200; }));
    check_counter(3);
    CAF_CHECK(prints_soon({"task", "3.1.1"}, "page 42"));
    CAF_CHECK(succeeds({"cancel", "3.1.1"}));
    CAF_CHECK(prints_soon({"task", "3.1.2", "--json"}, R"("tries":2,)"));
    CAF_CHECK(succeeds({"watch", "2.1.1", "2.2.1"}));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// Checks that applying the stored definitions again changes only their
  /// defaults for retries and time limits, and that only once.
  void check_definitions() {
    const std::vector<std::string> words{"apply", sample / "night.toml",
                                         sample / "triggers.toml"};
    std::istringstream changes{coppice(words).out};
    for (std::string line; std::getline(changes, line);)
      CAF_CHECK(!line.starts_with(' ')
                || line.ends_with(" changes once_by_default")
                || line == "  changes has_no_run_limit, once_by_default");
    auto output = coppice(words).out;
    for (const std::string name :
         {"bank/night", "shop/receipt", "ops/wide", "ops/paused", "holidays"})
      CAF_CHECK(output.find(name + " is unchanged") != std::string::npos);
    CAF_CHECK(
      prints({"trigger", "show", "ops/paused", "--json"}, R"("paused":true)"));
  }

  /// Checks that the stored idempotency keys still prevent duplicates.
  void check_keys() {
    CAF_CHECK(
      prints({"flow", "start", "bank/night", "--key", "first"}, "1.1.1\n"));
    for (const std::string order : {"17", "18"})
      CAF_CHECK(
        succeeds({"emit", "order-paid", "--key", "o" + order, "--data",
                  R"({"amount": 200, "order": "again)" + order + "\"}"}));
    CAF_CHECK(prints({"events"}, "again18"));
    CAF_CHECK(!prints({"events"}, "again17"));
    CAF_CHECK(eventually([&] { return firings_of("shop/receipt") == 2; }));
  }

  /// The run 1.1.1 waits for approval, 3.1.7 has failed after a checkpoint, and
  /// the 2,000 pieces of 3.1.9 wait for a label.
  void check_format_8(source from) {
    open("8", 1'798'167'400, from);
    check_tasks(6);
    // All pieces take long, so they run to their end only from the folder.
    CAF_CHECK(succeeds({"watch", "3.1.10"}));
    if (is_restored)
      CAF_CHECK(succeeds({"cancel", "3.1.9"}));
    check_definitions();
    check_keys();
    CAF_CHECK(succeeds({"resume", "1.1.1/report"}));
    CAF_CHECK(has_result("1.1.1", "done 2026-12-24"));
    CAF_CHECK(succeeds({"retry", "3.1.7"}));
    CAF_CHECK(has_result("3.1.7", "page-41"));
    CAF_CHECK(
      eventually([&] { return ask("none", "GET /s/visits").body == "3\n"; }));
    CAF_CHECK(is_restored || succeeds({"watch", "3.1.9"}));
    CAF_CHECK(prints({"task", "3.1.9", "--json"}, R"({"count":2000,)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// The run 1.1.1 has outputs, 2.1.1 waits with an input, and 2.1.2 has a
  /// folder as its checkpoint. The node was killed after the submit of 2.1.3.
  void check_format_17(source from) {
    open("17", 1'798'462'400, from);
    check_tasks(4, {"2.1.3"});
    CAF_CHECK(output_of("1.1.1", "merge/total.csv").size() == 36);
    CAF_CHECK(succeeds({"watch", "2.1.1"}));
    CAF_CHECK(output_of("2.1.1", "sorted") == "fig\npear\n");
    CAF_CHECK(succeeds({"retry", "2.1.2"}));
    CAF_CHECK(has_result("2.1.2", "page-41"));
    CAF_CHECK(succeeds({"watch", "2.1.3"}) != is_restored);
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// 1.1.1 has restart files, 1.1.2 waits with a setup, and the output of 1.1.3
  /// has several chunks. The node was killed after the submit of 1.1.9.
  void check_format_21(source from) {
    open("21", 1'798'625'760, from);
    check_tasks(8);
    CAF_CHECK(prints({"products", "--json"}, R"("share":3)"));
    CAF_CHECK(prints({"usage", "--json"}, R"("lostSlotHours":2.77)"));
    CAF_CHECK(succeeds({"retry", "1.1.1"}));
    CAF_CHECK(succeeds({"watch", "1.1.1", "1.1.2"}));
    CAF_CHECK(output_of("1.1.1", "out") == "resumed 41 dea9193b\n");
    CAF_CHECK(output_of("1.1.2", "out") == "from-setup\n");
    CAF_CHECK(output_of("1.1.3", "big").size() == 1'288'895);
    CAF_CHECK(succeeds({"watch", "1.1.9"}) != is_restored);
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// 1.1.1 was changed and waits with restart files, the output of 1.1.2 is in
  /// chunk files, the sweep 1.1.3 waits with a pool, and a Slurm array is held.
  /// The node was killed after the submit of the paused 1.1.10.
  void check_format_27(source from) {
    open("27", 1'798'851'800, from);
    check_tasks(5, {"1.1.10"});
    CAF_CHECK(prints({"trigger", "list"}, "ops/yearly"));
    CAF_CHECK(succeeds({"resume", "10000007"}));
    CAF_CHECK(succeeds({"watch", "1.1.1", "1.1.3", "1.1.7"}));
    CAF_CHECK(output_of("1.1.1", "frames/1") == "one\n");
    CAF_CHECK(output_of("1.1.1", "frames/2") == "41 changed\n");
    CAF_CHECK(output_of("1.1.2", "big").size() == 9'000'000);
    CAF_CHECK(output_of("1.1.3", "2/o") == "2\n");
    if (!is_restored) {
      CAF_CHECK(succeeds({"resume", "1.1.10"}));
      CAF_CHECK(succeeds({"watch", "1.1.10"}));
    }
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// A paused trigger has an event in its backlog, a paused command will fail,
  /// and a task has a satisfied dependency.
  void check_format_29(source from) {
    open("29", 1'799'169'070, from);
    check_tasks(3);
    CAF_CHECK(succeeds({"trigger", "resume", "shop/receipt"}));
    CAF_CHECK(prints_soon({"logs", "shop/receipt"}, "a  b none"));
    CAF_CHECK(succeeds({"resume", "once"}));
    CAF_CHECK_EQUAL(coppice({"watch", "once"}).code, 1);
    CAF_CHECK(prints({"task", "once", "--json"}, R"("tries":1,)"));
    CAF_CHECK_EQUAL(node.stop(), 0);
  }

  /// One task has an output, and the next waits with an input. The node was
  /// killed after the submit of a third.
  void check_format_30(source from) {
    open("30", 1'799'565'300, from);
    check_tasks(2);
    CAF_CHECK(output_of("first", "out") == "one\n");
    CAF_CHECK(succeeds({"watch", "later"}));
    CAF_CHECK(output_of("later", "sorted") == "fig\npear\n");
    CAF_CHECK(succeeds({"watch", "last"}) != is_restored);
    CAF_CHECK_EQUAL(node.stop(), 0);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(stored_data_tests, fixture)

CAF_TEST(a task goes on from a checkpoint of format 1) {
  unpack(formats / "1/checkpoint.tar.zst");
  node.start();
  auto attempts = node.data() / "work/shard-0/attempts";
  CAF_CHECK(eventually(
    [&] { return read_file(attempts / "1.1.1.2/checkpoint") == "42\n"; }));
}

CAF_TEST(by default a data folder of format 1 gets the oldest served format) {
  load("1", 1'797'796'225, source::folder);
  node.start();
  check_served_format(oldest_served_format);
  CAF_CHECK(succeeds({"watch", "2.1.1", "2.2.1"}));
}

CAF_TEST(by default a backup of format 17 gets the oldest served format) {
  load("17", 1'798'462'400, source::backup);
  node.start();
  check_served_format(oldest_served_format);
  CAF_CHECK(succeeds({"watch", "2.1.1"}));
  CAF_CHECK(output_of("2.1.1", "sorted") == "fig\npear\n");
}

CAF_TEST(a data folder of format 1 opens whole) {
  check_format_1(source::folder);
}

CAF_TEST(a backup of format 1 opens whole) {
  check_format_1(source::backup);
}

CAF_TEST(a data folder of format 8 opens whole) {
  check_format_8(source::folder);
}

CAF_TEST(a backup of format 8 opens whole) {
  check_format_8(source::backup);
}

CAF_TEST(a data folder of format 17 opens whole) {
  check_format_17(source::folder);
}

CAF_TEST(a backup of format 17 opens whole) {
  check_format_17(source::backup);
}

CAF_TEST(a data folder of format 21 opens whole) {
  check_format_21(source::folder);
}

CAF_TEST(a backup of format 21 opens whole) {
  check_format_21(source::backup);
}

CAF_TEST(a data folder of format 27 opens whole) {
  check_format_27(source::folder);
}

CAF_TEST(a backup of format 27 opens whole) {
  check_format_27(source::backup);
}

CAF_TEST(a data folder of format 29 opens whole) {
  check_format_29(source::folder);
}

CAF_TEST(a backup of format 29 opens whole) {
  check_format_29(source::backup);
}

CAF_TEST(a data folder of format 30 opens whole) {
  check_format_30(source::folder);
}

CAF_TEST(a backup of format 30 opens whole) {
  check_format_30(source::backup);
}

CAF_TEST_FIXTURE_SCOPE_END()
