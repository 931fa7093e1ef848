// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How failures are reported to users after the worker has disappeared.

#include "tests/process/support/one_node.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : one_node {
  fixture()
    : one_node({{"node.roles", std::string{"manager"}},
                {"files.max_size", std::string{"256MiB"}},
                {"lease.duration", std::string{"5s"}}}),
      worker(folder.path(), "w2",
             {{"node.roles", std::string{"worker"}},
              {"worker.managers", node.address()}}) {
    worker.start();
  }

  bool prints(std::vector<std::string> words, const std::string& text) {
    auto done = run(std::move(words));
    return (done.out + done.err).find(text) != std::string::npos;
  }

  real_node worker;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(failures_tests, fixture)

CAF_TEST(one sentence says why a flow failed) {
  const std::string cause = "price, piece 1, on w2, exit 1: row 7 has no price";
  apply("flow = 'etl/nightly'\n[trigger]\ncron = '0 2 1 1 *'\n[jobs.price]\n"
        "split = 2\n"
        "script = '[ $COPPICE_PIECE = 0 ] || ! echo row 7 has no price'\n");
  apply("[trigger.'ops/alert']\non = 'failed:*'\nattempts = 1\n"
        "command = ['sh', '-c', 'echo \"$0\" >>"
        + path("alerts") + "; exit 1', '{{event.cause}}']\n");
  CAF_CHECK(eventually([&] { return run({"status", "--check"}).code == 0; }));
  CAF_CHECK(prints({"trigger", "fire", "--wait", "etl/nightly"}, cause));
  CAF_CHECK(eventually([&] { return prints({"status"}, "ops/alert failed"); }));
  worker.kill_both();
  for (auto& words : std::vector<std::vector<std::string>>{
         {"status"},
         {"explain", "1.1.1"},
         {"task", "1.1.1"},
         {"tasks", "--failed"},
         {"flow", "list"},
         {"flow", "history", "etl/nightly"},
         {"trigger", "list"},
         {"trigger", "history", "etl/nightly"}})
    CAF_CHECK(prints(words, cause));
  CAF_CHECK(
    prints({"tasks", "--failed", "--of", "1.1.1/price"}, "  on w2, exit"));
  CAF_CHECK(prints({"status"}, "> coppice logs 1.1.1/price/1"));
  CAF_CHECK_EQUAL(run({"status", "--check"}).code, 1);
  CAF_CHECK(prints({"logs", "1.1.1/price/1"}, "row 7 has no price"));
  CAF_CHECK(prints({"flow", "history", "etl/nighly"}, "there is no flow"));
  CAF_CHECK(!prints({"flow", "history", "etl/nightly"}, "there is no flow"));
  CAF_CHECK(lines("alerts") == std::vector{cause});
}

CAF_TEST(a failed command runs once unless its owner asks for more) {
  auto pay = [&](auto* file) { return "echo >>" + path(file) + "; exit 1"; };
  auto id = id_of({"run", "--", "sh", "-c", pay("task")});
  auto text
    = "[trigger.'p/pay']\non = 'paid'\nscript = '" + pay("trigger") + "'\n";
  apply(text);
  CAF_CHECK(prints({"apply", path("definitions.toml")}, "is unchanged"));
  CAF_CHECK_EQUAL(run({"trigger", "fire", "--wait", "p/pay"}).code, 1);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK(lines("task").size() == 1 && lines("trigger").size() == 1);
  CAF_CHECK(prints({"retry", id, "--retry-on=failure", "--max-backoff=1s"},
                   "retry_on unset -> RETRY_ON_FAILURE"));
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK(lines("task").size() == 4);
}

CAF_TEST(a lost attempt keeps its output and its progress) {
  // The managers' copy of the output lags by a second, so the job sleeps
  // longer than that.
  std::ofstream{path("job")} << R"(
    [ -n "$COPPICE_CHECKPOINT" ] || {
      echo 6 >s; echo checkpoint s >&$COPPICE_PROGRESS_FD; exit 1; }
    echo resumed; echo progress 60 >&$COPPICE_PROGRESS_FD
    truncate -s 300M m
    sleep 4; echo checkpoint m >&$COPPICE_PROGRESS_FD; sleep 600
  )";
  auto id = id_of({"run", "--attempts", "2", "--", "sh", path("job")});
  CAF_CHECK(eventually([&] { return prints({"task", id}, "was refused"); }));
  CAF_CHECK(prints({"task", id}, "2 B, saved"));
  worker.kill_both();
  CAF_CHECK(prints({"watch", id}, "last output: resumed"));
  CAF_CHECK(prints({"logs", id}, "resumed\n"));
  for (auto* text : {R"("resumedBytes":"2")", R"("percent":60)", "Refused"})
    CAF_CHECK(prints({"task", id, "--json"}, text));
}

CAF_TEST_FIXTURE_SCOPE_END()
