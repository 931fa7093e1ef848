// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Flows from files and commands, while nodes are killed.

#include "runtime/json/proto_json.hpp"
#include "tests/process/support/one_node.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

struct fixture : one_node {
  explicit fixture(uint16_t free = free_port())
    : one_node({{"node.roles", "manager,worker,gateway"},
                {"http.listen", "127.0.0.1:" + std::to_string(free)},
                {"worker.slots", "8"}}),
      port(free) {}

  /// Starts a run and returns its id.
  std::string start(std::vector<std::string> words) {
    words.insert(words.begin(), {"flow", "start"});
    return id_of(std::move(words));
  }

  /// Returns the result of the task *id*, or of RUN/JOB.
  std::string result_of(const std::string& id) {
    auto said = run({"task", "--json", id}).out;
    proto::Task x;
    CAF_REQUIRE(from_json(said, x));
    return x.result();
  }

  uint16_t port;
};

constexpr auto nightly = R"(
flow = "bank/nightly"
result = "{{report.result}}"
[parameters]
day = "{{date}}"
region = ""
[defaults]
attempts = 1
backoff = "10ms"
[jobs.extract]
command = "sh -c 'echo result 3 >&$COPPICE_PROGRESS_FD'"
[jobs.post]
after = "extract"
split = "{{extract.result}}"
command = "sh -c 'echo post {{day}} {{piece}} >> FOLDER/out; test {{piece}} != 1 || test -e FOLDER/mended'"
[jobs.refund]
after = "extract"
when = "{{region}} == south"
command = "touch FOLDER/refund"
[jobs.report]
after = "*"
run_if = "always"
command = "sh -c 'echo result \"$1 $2\" >&$COPPICE_PROGRESS_FD' sh {{post.state}} '{{region}} {{.Names}}'"
)";

std::string in_folder(std::string text, const temp_folder& folder) {
  const std::string name = "FOLDER";
  for (auto at = text.find(name); at != text.npos; at = text.find(name))
    text.replace(at, name.size(), folder.path().string());
  return text;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(flows_tests, fixture)

CAF_TEST(a run goes on from its failure although the node was killed) {
  apply(in_folder(nightly, folder));
  auto missing = run({"flow", "start", "bank/nightly"});
  CAF_CHECK_EQUAL(missing.code, 4);
  CAF_CHECK(missing.err.find("bank/nightly needs the parameter 'region': add"
                             " -p region=...")
            != std::string::npos);
  auto id = start({"bank/nightly", "-p", "day=7", "-p", "region=no'rth"});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  auto first = result_of(id + "/report");
  CAF_CHECK_EQUAL(first, "failed no'rth {{.Names}}");
  node.kill_both();
  node.start();
  std::ofstream{path("mended")} << "yes";
  CAF_CHECK_EQUAL(run({"retry", id}).code, 0);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
  auto last = result_of(id);
  CAF_CHECK_EQUAL(last, "succeeded no'rth {{.Names}}");
  // Only the piece that had failed ran twice.
  auto out = lines("out");
  CAF_CHECK_EQUAL(out.size(), 4u);
  CAF_CHECK(!std::filesystem::exists(path("refund")));
  auto status = run({"flow", "status", id}).out;
  CAF_CHECK(status.find("+- refund  skipped") != std::string::npos);
}

CAF_TEST(a task starts when the run that it waits for has ended) {
  apply("flow = 'p/first'\n[jobs.a]\nscript = 'until test -e " + path("go")
        + "; do sleep 0.1; done'\n");
  auto id = start({"p/first"});
  CAF_CHECK_EQUAL(
    run({"run", "--product=p", "--after=" + id, "--", "touch", path("done")})
      .code,
    0);
  std::ofstream{path("go")} << "yes";
  CAF_CHECK(
    test::eventually([&] { return std::filesystem::exists(path("done")); }));
}

CAF_TEST(scripts get their values whole and run again after a kill) {
  apply(R"(
flow = "p/scripts"
[parameters]
who = ""
[defaults]
node = "n1"
backoff = "10ms"
folder = ")"
        + path("") + R"("
[jobs.first]
script = '''
  test "$COPPICE_ATTEMPT" != 1 || { touch started && sleep 60; }
  false || echo "$who" >who
'''
[jobs.each]
after = "first"
split = ["Côte d'Ivoire", "$HOME *"]
script = '''
#!/usr/bin/env python3
import os
open("item" + os.environ["COPPICE_PIECE"], "w").write(os.environ["COPPICE_ITEM"])
'''
)");
  for (std::string word : {"-pwho=K\xF6ln", "--key=K\xF6ln"})
    CAF_CHECK_EQUAL(run({"flow", "start", "p/scripts", word}).code, 2);
  auto id = start({"p/scripts", "-p", "who=it's `me`"});
  CAF_REQUIRE(
    eventually([&] { return std::filesystem::exists(path("started")); }));
  node.kill_both();
  node.start();
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
  using texts = std::vector<std::string>;
  CAF_CHECK(lines("who") == texts{"it's `me`"});
  CAF_CHECK(lines("item0") == texts{"Côte d'Ivoire"});
  CAF_CHECK(lines("item1") == texts{"$HOME *"});
  std::ofstream{path("stops")}
    << "test \"$1\" = 'a b' || exit 0\r\nfalse\r\ntrue\r\n";
  CAF_CHECK_EQUAL(run({"run", "-w", "--final-errors=1", "--script",
                       path("stops"), "--", "a b"})
                    .code,
                  1);
}

CAF_TEST(strict applies nothing that has a warning) {
  std::ofstream{path("f.toml")}
    << "flow = 'p/f'\n[jobs.a]\nscript = '{{date}}'";
  CAF_CHECK_EQUAL(run({"apply", "--strict", path("f.toml")}).code, 2);
  CAF_CHECK_EQUAL(run({"flow", "show", "p/f"}).code, 4);
  CAF_CHECK_EQUAL(run({"apply", path("f.toml")}).code, 0);
  CAF_CHECK(run({"flow", "show", "p/f"}).err.find("are not replaced")
            != std::string::npos);
}

CAF_TEST(people let a job begin or leave it out) {
  apply(R"(
flow = "p/ask"
[jobs.a]
command = "false"
attempts = 1
[jobs.b]
after = "a"
approve = true
command = "true"
[jobs.c]
after = "b"
command = "true"
)");
  auto id = start({"p/ask"});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK_EQUAL(run({"flow", "skip", id, "a"}).code, 0);
  CAF_CHECK(eventually([&] {
    return run({"explain", id + "/b"}).out.find("it waits for approval")
           != std::string::npos;
  }));
  auto why = run({"explain", id + "/c"}).out;
  CAF_CHECK(why.find("when all jobs before it have succeeded")
            != std::string::npos);
  CAF_CHECK_EQUAL(run({"resume", id + "/b"}).code, 0);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
  CAF_CHECK_EQUAL(run({"retry", "--from", "b", id}).code, 0);
  CAF_CHECK_EQUAL(run({"cancel", id}).code, 0);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
}

CAF_TEST(a retry warns of a changed flow and can use it) {
  auto define = [this](const std::string& command) {
    apply("flow = \"p/f\"\n[jobs.a]\nattempts = 1\ncommand = \"" + command
          + "\"\n");
  };
  define("false");
  auto id = start({"p/f"});
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK(run({"retry", id}).err.empty());
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  define("true");
  CAF_CHECK(run({"retry", id}).err.find("p/f has changed")
            != std::string::npos);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 1);
  CAF_CHECK_EQUAL(run({"retry", "--latest", id}).code, 0);
  CAF_CHECK_EQUAL(run({"watch", id}).code, 0);
}

CAF_TEST(a mistake is one line that says where it is) {
  std::ofstream{path("bad.toml")}
    << "flow = \"p/bad\"\n[jobs.extract]\ncommand ="
       " \"x\"\n[jobs.post]\nafter = \"extrakt\"\n"
       "command = \"y\"\n";
  auto said = run({"apply", "--check", path("bad.toml")});
  CAF_CHECK_EQUAL(said.code, 2);
  CAF_CHECK(said.err.find("bad.toml:5: jobs.post.after: there is no job"
                          " 'extrakt'; did you mean 'extract'?")
            != std::string::npos);
}

CAF_TEST(programs define and start flows over HTTP) {
  CAF_REQUIRE(eventually(
    [&] { return http_socket{port}.ask("GET", "/readyz").status == 200; }));
  http_socket c{port};
  auto put = c.ask("PUT", "/v1/flows/web/hello",
                   R"({"jobs":[{"name":"a","task":{"kind":"noop"}},)"
                   R"({"name":"b","after":["a"],"task":{"kind":"noop"}}]})");
  CAF_MESSAGE(put.body);
  CAF_CHECK_EQUAL(put.status, 200);
  auto key = std::string{"Idempotency-Key: k1\r\n"};
  auto started = c.ask("POST", "/v1/flows/web/hello/runs", "", key);
  CAF_MESSAGE(started.body);
  CAF_CHECK_EQUAL(started.status, 201);
  CAF_CHECK_EQUAL(c.ask("POST", "/v1/flows/web/hello/runs", "", key).status,
                  200);
  proto::SubmitReply::Item item;
  CAF_REQUIRE(from_json(started.body, item));
  CAF_CHECK_EQUAL(run({"watch", item.id()}).code, 0);
  auto jobs = c.ask("GET", "/v1/tasks/" + item.id() + "/jobs");
  proto::ListReply list;
  CAF_REQUIRE(from_json(jobs.body, list));
  CAF_REQUIRE_EQUAL(list.tasks_size(), 2);
  auto after = list.tasks(1).after(0);
  CAF_CHECK_EQUAL(after, list.tasks(0).id());
  CAF_CHECK_EQUAL(list.tasks(1).spec().kind(), "noop");
  CAF_CHECK_EQUAL(c.ask("DELETE", "/v1/flows/web/hello").status, 200);
  CAF_CHECK_EQUAL(c.ask("GET", "/v1/flows/web/hello").status, 404);
}

CAF_TEST_FIXTURE_SCOPE_END()
