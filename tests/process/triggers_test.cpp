// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Triggers from files and commands, while nodes are killed.

#include "runtime/json/proto_json.hpp"
#include "tests/process/support/one_node.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : one_node {
  fixture() : one_node({{"node.roles", std::string{"manager,worker"}}}) {}

  void await_lines(const std::string& file, size_t n) const {
    auto end = std::chrono::steady_clock::now() + std::chrono::seconds{60};
    while (lines(file).size() < n) {
      CAF_REQUIRE(std::chrono::steady_clock::now() < end);
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
    }
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(triggers_tests, fixture)

CAF_TEST(each second starts once although the node is killed) {
  apply("[trigger.\"p/tick\"]\nevery = \"1s\"\nmissed = \"all\"\n"
        "command = \"sh -c 'echo {{run}} >> "
        + path("out") + "'\"\n");
  await_lines("out", 3);
  for (auto i = 0; i < 3; ++i) {
    node.kill_both();
    node.start();
    await_lines("out", lines("out").size() + 2);
  }
  CAF_CHECK_EQUAL(run({"trigger", "pause", "p/tick"}).code, 0);
  auto said
    = run({"trigger", "history", "--json", "--limit", "1000", "p/tick"});
  std::set<int64_t> times;
  std::istringstream items{said.out};
  for (std::string line; std::getline(items, line);) {
    proto::FiringsReply::Item x;
    CAF_REQUIRE(from_json(line, x));
    CAF_CHECK(x.has_run());
    CAF_CHECK(times.insert(x.due_ms()).second);
  }
  auto seconds = (*times.rbegin() - *times.begin()) / 1'000 + 1;
  CAF_CHECK_EQUAL(times.size(), static_cast<size_t>(seconds));
}

CAF_TEST(a flow runs for earlier days once) {
  apply(
    "flow = \"bank/nightly\"\n[trigger]\ncron = \"30 2 * * *\"\n"
    "zone = \"Europe/Berlin\"\n[jobs.a]\ncommand = \"sh -c 'echo {{date}} >> "
    + path("days") + "'\"\n");
  std::vector<std::string> backfill{"flow",       "backfill",   "bank/nightly",
                                    "--from",     "2026-03-28", "--to",
                                    "2026-03-30", "--parallel", "3"};
  CAF_CHECK_EQUAL(run(backfill).code, 0);
  CAF_CHECK_EQUAL(run(backfill).code, 0);
  auto days = lines("days");
  std::set<std::string> all{days.begin(), days.end()};
  CAF_CHECK_EQUAL(days.size(), 3u);
  CAF_CHECK_EQUAL(all.size(), 3u);
  CAF_CHECK(all.contains("2026-03-29"));
  auto history = run({"trigger", "history", "bank/nightly"}).out;
  CAF_CHECK(history.find("2026-03-29 03:00 CEST") != std::string::npos);
}

CAF_TEST(a backfill follows a separate trigger and compares parameters) {
  apply("flow = \"t/report\"\n[parameters]\nregion = \"eu\"\n[jobs.a]\n"
        "command = \"sh -c 'echo {{date}} $R >> "
        + path("mondays")
        + "'\"\nenv = { R = \"{{region}}\" }\n[trigger.\"t/mondays\"]\n"
          "cron = \"0 6 * * MON\"\nzone = \"Asia/Tokyo\"\nflow = \"t/report\"\n"
          "with = { region = \"jp\" }\n");
  std::vector<std::string> backfill{"flow",      "backfill",   "t/report",
                                    "--from",    "2026-03-01", "--to",
                                    "2026-03-07"};
  auto first = run(backfill);
  CAF_CHECK_EQUAL(first.code, 0);
  CAF_CHECK(first.err.find("1 run to start") != std::string::npos);
  CAF_CHECK(lines("mondays") == std::vector<std::string>{"2026-03-02 jp"});
  backfill.insert(backfill.end(), {"-p", "region=us"});
  CAF_CHECK_EQUAL(run(backfill).code, 1);
  backfill.emplace_back("--again");
  CAF_CHECK_EQUAL(run(backfill).code, 0);
  backfill.pop_back();
  CAF_CHECK_EQUAL(run(backfill).code, 0);
  CAF_CHECK_EQUAL(lines("mondays").size(), 2u);
}

CAF_TEST(a crontab becomes triggers that start what it started) {
  std::ofstream{path("crontab")} << "GREETING=it's\n* * * * * echo \"$GREETING "
                                    "me\" >> "
                                      + path("cron") + "\n@reboot true\n";
  auto made = run_coppice({"trigger", "import", path("crontab")});
  CAF_REQUIRE_EQUAL(made.code, 0);
  apply(made.out);
  CAF_CHECK_EQUAL(run({"trigger", "fire", "--wait", "cron/echo"}).code, 0);
  auto said = lines("cron");
  CAF_REQUIRE(!said.empty());
  CAF_CHECK_EQUAL(said.front(), "it's me");
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(a flow has its limit on runs also while its product moves) {
  one_node x{{{"cluster.shards", "2"}}};
  x.apply("flow = 'p/f'\nruns = 1\n[jobs.a]\nscript = 'until test -e "
          + x.path("go") + "; do sleep 0.1; done'\n");
  CAF_CHECK_EQUAL(x.run({"product", "bind", "p", "0"}).code, 0);
  x.id_of({"flow", "start", "p/f"});
  CAF_CHECK_EQUAL(x.run({"product", "bind", "p", "1"}).code, 0);
  auto second = x.id_of({"flow", "start", "p/f"});
  CAF_CHECK(eventually([&] {
    return x.run({"task", "--json", second}).out.find(R"("queued":true)")
           != std::string::npos;
  }));
  std::ofstream{x.path("go")}.flush();
  CAF_CHECK_EQUAL(x.run({"watch", second}).code, 0);
}

CAF_TEST(an expression is explained without a cluster) {
  auto said
    = run_coppice({"trigger", "next", "--json", "--zone", "Europe/Berlin",
                   "--after", "2026-10-24T12:00Z", "-n", "2", "30 2 * * *"});
  CAF_CHECK_EQUAL(said.out, "{\"time\":\"2026-10-25T02:30:00+02:00\"}\n"
                            "{\"time\":\"2026-10-26T02:30:00+01:00\"}\n");
  auto never = run_coppice({"trigger", "next", "0 0 31 2 *"});
  CAF_CHECK_EQUAL(never.out, "never\n");
  CAF_CHECK_EQUAL(run_coppice({"trigger", "next", "7:30"}).code, 2);
}
