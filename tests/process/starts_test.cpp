// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How users start nodes, and what they type.

#include "tests/process/support/real_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>

#include <chrono>
#include <cstdint>
#include <ctime>
#include <fstream>
#include <sstream>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

int64_t now_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch())
    .count();
}

/// Returns the process *pid* or its descendant with this name, or 0.
pid_t find_below(pid_t pid, const std::string& name) {
  auto id = std::to_string(pid);
  if (read_file("/proc/" + id + "/comm") == name + "\n")
    return pid;
  std::istringstream in{read_file("/proc/" + id + "/task/" + id + "/children")};
  for (pid_t child = 0; in >> child;)
    if (auto found = find_below(child, name))
      return found;
  return 0;
}

struct fixture {
  /// Returns a script that starts `coppice` in another way.
  std::string starter(const std::string& script) {
    auto file = folder.path() / "start";
    std::ofstream{file} << "#!/bin/sh\n" << script << "\n";
    fs::permissions(file, fs::perms::owner_all);
    return file.string();
  }

  std::string path(const std::string& name) const {
    return (folder.path() / name).string();
  }

  temp_folder folder;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(starts_tests, fixture)

CAF_TEST(a node needs no standard descriptors) {
  real_node node{folder.path(),
                 "n1",
                 {},
                 starter("exec " COPPICE_BINARY " \"$@\" <&- >&- 2>&-")};
  node.start();
  auto c = connect(node);
  auto id = submit(*c, {command("echo out; echo err >&2")}).at(0);
  CAF_CHECK_EQUAL(await_end(*c, id).state(), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(run_coppice({"logs", "--connect", node.address(), id}).out,
                  "out\nerr\n");
}

CAF_TEST(a node leaves the children of others alone) {
  real_node node{folder.path(),
                 "n1",
                 {},
                 starter("sleep 600 & echo $! >" + path("sidecar")
                         + "\nexec " COPPICE_BINARY " \"$@\"")};
  node.start();
  auto c = connect(node);
  CAF_REQUIRE(eventually([&] { return takes_tasks(find_node(*c, "n1")); }));
  auto before = find_node(*c, "n1").incarnation();
  auto sidecar = std::stoi(read_file(path("sidecar")));
  auto pid = find_below(node.keeper_pid(), "coppice-node");
  CAF_REQUIRE(pid > 0);
  ::kill(pid, SIGKILL);
  CAF_CHECK(eventually([&] {
    auto now = find_node(*c, "n1").incarnation();
    return now != 0 && now != before;
  }));
  CAF_CHECK_EQUAL(node.stop(), 0);
  CAF_CHECK_EQUAL(::kill(sidecar, SIGKILL), 0);
}

CAF_TEST(a node is stopped by its name) {
  real_node manager{folder.path(), "n1"};
  manager.start();
  auto c = connect(manager);
  real_node worker{
    folder.path(),
    "w1",
    {{"node.roles", "worker"}, {"worker.managers", manager.address()}}};
  worker.start();
  CAF_REQUIRE(eventually([&] { return takes_tasks(find_node(*c, "w1")); }));
  auto stop = [&](const std::string& name) {
    return run_coppice(
      {"stop", "--wait", "--connect", manager.address(), name});
  };
  auto unknown = stop("w2");
  CAF_CHECK_EQUAL(unknown.code, 4);
  CAF_CHECK(contains(unknown.err, "there is no node 'w2'"));
  CAF_CHECK_EQUAL(stop("w1").out, "w1 stops\n");
  CAF_CHECK_EQUAL(worker.wait(), 0);
  CAF_CHECK_EQUAL(stop("n1").code, 0);
  CAF_CHECK_EQUAL(manager.wait(), 0);
}

CAF_TEST(input is read from where it was left) {
  real_node node{folder.path(), "n1"};
  node.start();
  auto c = connect(node);
  CAF_REQUIRE(eventually([&] { return takes_tasks(find_node(*c, "n1")); }));
  auto said
    = run_program({"/bin/sh", "-c",
                   "read -r first; exec " COPPICE_BINARY " run --connect "
                     + node.address() + " --stdin - -- cat"},
                  "first\nsecond\nthird\n");
  CAF_REQUIRE_EQUAL(said.err, "");
  auto id = said.out.substr(0, said.out.find('\n'));
  await_end(*c, id);
  CAF_CHECK_EQUAL(run_coppice({"logs", "--connect", node.address(), id}).out,
                  "second\nthird\n");
}

CAF_TEST(tasks wait for their time and for people through restarts) {
  real_node node{folder.path(), "n1", {{"worker.slots", "4"}}};
  node.start();
  auto c = connect(node);
  CAF_REQUIRE(eventually([&] { return takes_tasks(find_node(*c, "n1")); }));
  auto run = [&](std::vector<std::string> how) {
    how.insert(how.begin(), {"run", "--connect", node.address()});
    how.insert(how.end(), {"--", "true"});
    auto said = run_coppice(how);
    CAF_REQUIRE_EQUAL(said.err, "");
    return said.out.substr(0, said.out.find('\n'));
  };
  auto change = [&](const char* what, const std::string& id) {
    return run_coppice({what, "--connect", node.address(), id}).code;
  };
  auto in = run({"--in", "15s"});
  auto date = std::time(nullptr) + 15;
  char text[32];
  std::strftime(text, sizeof(text), "%F %T", std::localtime(&date));
  auto at = run({"--at", text});
  auto paused = run({"--in", "1h"});
  CAF_CHECK_EQUAL(change("pause", paused), 0);
  for (auto& id : {in, at, paused})
    CAF_CHECK_EQUAL(get_task(*c, id).attempt(), 0u);
  node.kill_both();
  node.start();
  for (auto& id : {in, at}) {
    auto task = await_end(*c, id);
    CAF_CHECK_EQUAL(task.state(), proto::SUCCEEDED);
    CAF_CHECK(task.attempts(0).leased_ms() - task.submitted_ms() > 10'000);
  }
  CAF_CHECK(get_task(*c, paused).paused());
  CAF_CHECK_EQUAL(change("resume", paused), 0);
  CAF_CHECK(get_task(*c, paused).due_ms() > 0);
}

CAF_TEST(the newest tasks come first if people want it) {
  real_node node{folder.path(), "n1", {{"cluster.shards", "2"}}};
  node.start();
  auto c = connect(node);
  std::string expected;
  for (auto product : {"a", "b", "c", "a"}) {
    auto x = noop();
    x.set_product(product);
    auto id = submit(*c, {x}).at(0);
    expected.insert(0, id + "\n");
    // The order of two tasks in the same millisecond is undefined.
    auto submitted = get_task(*c, id).submitted_ms();
    eventually([&] { return now_ms() > submitted; });
  }
  auto list = [&](std::vector<std::string> how) {
    how.insert(how.begin(), {"tasks", "--json", "--connect", node.address()});
    std::string ids;
    std::istringstream lines{run_coppice(how).out};
    for (std::string line; std::getline(lines, line);)
      ids += line.substr(7, line.find('"', 7) - 7) + "\n";
    return ids;
  };
  CAF_CHECK_EQUAL(list({"--newest"}), expected);
  CAF_CHECK_EQUAL(list({"--since", "1h", "--all", "--limit", "1"}), expected);
  CAF_CHECK_EQUAL(list({"--newest", "--limit", "1"}),
                  expected.substr(0, expected.find('\n') + 1));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(the first start says whom it waits for) {
  real_cluster x;
  for (size_t i = 0; i < 2; ++i)
    x.nodes[i]->start();
  CAF_CHECK(eventually([&] {
    auto said = run_coppice(
      {"managers", "--connect", x.addresses(), "--patience", "1s"});
    return contains(said.err, "waiting for c; the first start needs all");
  }));
  x.nodes[2]->start();
  await_end(*x.connect_to_all(), submit(*x.connect_to_all(), {noop()}).at(0));
}
