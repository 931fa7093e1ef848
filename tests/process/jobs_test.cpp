// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Distributed jobs, pools and growing memory limits, through commands.

#include "tests/process/support/one_node.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : one_node {
  fixture() : one_node({{"worker.slots", "8"}, {"cluster.shards", "2"}}) {}

  /// Submits a job and returns its id.
  std::string submit(std::vector<std::string> words) {
    words.insert(words.begin(), "run");
    return id_of(std::move(words));
  }

  std::vector<std::string> sorted_lines(const std::string& file) {
    auto out = lines(file);
    std::sort(out.begin(), out.end());
    return out;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(jobs_tests, fixture)

CAF_TEST(a list of items is one however it was saved) {
  std::ofstream{path("items"), std::ios::binary}
    << "\xEF\xBB\xBFone two\r\n\r\n$HOME\r\n'x'";
  auto script
    = "test \"$0\" = \"{{item}}\" && printf '%s\\n' {{item}} >> " + path("out");
  auto said = run({"run", "--wait", "--split", "@" + path("items"), "--", "sh",
                   "-c", script, "{{item}}"});
  CAF_CHECK_EQUAL(said.code, 0);
  auto out = sorted_lines("out");
  CAF_REQUIRE_EQUAL(out.size(), 3u);
  CAF_CHECK_EQUAL(out[0], "$HOME");
  CAF_CHECK_EQUAL(out[1], "'x'");
  CAF_CHECK_EQUAL(out[2], "one two");
}

CAF_TEST(an item that a shell cannot take as a value fails its piece) {
  std::ofstream{path("items")} << "$(touch " << path("out") << ")\n2\n";
  auto id = submit({"--split", "@" + path("items"), "--keep-going", "--", "sh",
                    "-c", "echo $(({{item}} * 3)) >> " + path("sums")});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  auto piece = run({"task", "--json", id + "/0"}).out;
  CAF_CHECK(piece.find("\"bad_input\"") != std::string::npos);
  CAF_CHECK(lines("sums") == std::vector<std::string>{"6"});
  CAF_CHECK(!std::ifstream{path("out")});
}

CAF_TEST(
  a retry runs the pieces that failed when the node was killed in between) {
  auto script = "echo {{piece}} >> " + path("out")
                + "; test {{piece}} != 3 || test -e " + path("mended");
  auto id = submit({"--split", "5", "--attempts", "1", "--max-failed", "0",
                    "--pool", "one:1", "--", "sh", "-c", script});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK_EQUAL(sorted_lines("out").size(),
                  4u); // The last one did not begin.
  node.kill_both();
  node.start();
  std::ofstream{path("mended")} << "yes";
  CAF_CHECK_EQUAL(run({"retry", id}).code, 0);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
  auto out = sorted_lines("out");
  std::vector<std::string> expected{"0", "1", "2", "3", "3", "4"};
  CAF_CHECK(out == expected);
}

CAF_TEST(a paused job begins nothing and a cancelled one stops) {
  auto id = submit({"--split", "500", "--pool", "two:2", "--", "sleep", "0.2"});
  auto c = connect(node);
  auto look = [&] {
    proto::Request request;
    request.mutable_get()->add_ids(id);
    return ask(*c, request).get().items(0).task();
  };
  CAF_REQUIRE(eventually([&] { return look().pieces().running() == 2; }));
  CAF_CHECK_EQUAL(run({"pause", id}).code, 0);
  CAF_CHECK(eventually([&] { return look().pieces().running() == 0; }));
  auto succeeded = look().pieces().succeeded();
  node.kill_both();
  node.start();
  CAF_CHECK_EQUAL(run({"resume", id}).code, 0);
  CAF_CHECK(
    eventually([&] { return look().pieces().succeeded() > succeeded; }));
  CAF_CHECK_EQUAL(run({"cancel", id}).code, 0);
  CAF_CHECK(eventually([&] { return look().state() == proto::CANCELLED; }));
  CAF_CHECK_EQUAL(look().pieces().running(), 0u);
}

CAF_TEST(a pool has its limit also while its product moves) {
  auto begin
    = "echo + >> " + path("out") + "; sleep 0.5; echo - >> " + path("out");
  submit({"--split", "4", "--pool", "db:2", "--", "sh", "-c", begin});
  auto to
    = run({"products"}).out.find("shard-0") != std::string::npos ? "1" : "0";
  CAF_CHECK_EQUAL(run({"product", "bind", "default", to}).code, 0);
  auto last
    = submit({"--split", "4", "--pool", "db:2", "--", "sh", "-c", begin});
  CAF_CHECK_EQUAL(run({"watch", last}).code, 0);
  std::ifstream in{path("out")};
  auto running = 0;
  auto most = 0;
  for (char what = 0; in >> what;) {
    running += what == '+' ? 1 : -1;
    most = std::max(most, running);
  }
  CAF_CHECK_EQUAL(running, 0);
  CAF_CHECK_EQUAL(most, 2);
}

CAF_TEST(pooled tasks start after their product has moved to a shard twice) {
  auto last = submit({"--pool", "db:1", "--", "sh", "-c",
                      "until test -e " + path("go") + "; do sleep 0.1; done"});
  auto shard
    = run({"products"}).out.find("shard-0") != std::string::npos ? 0 : 1;
  for (auto i = 1; i <= 3; ++i) {
    shard = 1 - shard;
    CAF_CHECK_EQUAL(
      run({"product", "bind", "default", std::to_string(shard)}).code, 0);
    if (i != 2)
      last = submit(
        {"--pool", "db:1", "--priority", std::to_string(i), "--", "true"});
  }
  std::ofstream{path("go")}.flush();
  CAF_CHECK_EQUAL(run({"watch", last}).code, 0);
}

CAF_TEST(an attempt that ran out of memory is followed by one with more) {
  // It uses far more than half of its limit before an allocation fails.
  auto eat = "my @x; push @x, 'x' x 1000000 for 1 .. 150;";
  auto id = submit({"--memory", "64MiB", "--memory-max", "1GiB", "--backoff",
                    "10ms", "--", "perl", "-e", eat});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
  auto c = connect(node);
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  auto reply = ask(*c, request);
  auto& attempts = reply.get().items(0).task().attempts();
  CAF_REQUIRE_EQUAL(attempts.size(), 3);
  CAF_CHECK(attempts[0].out_of_memory() && attempts[1].out_of_memory());
  CAF_CHECK_GREATER(attempts[2].peak_memory_bytes(), uint64_t{140'000'000});
}

CAF_TEST_FIXTURE_SCOPE_END()
