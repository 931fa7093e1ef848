// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tasks that become root, on a node that is not root.

#include "tests/process/support/real_cluster.hpp"
#include "tests/support/skip.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

using namespace coppice;
using namespace coppice::test;

namespace {

namespace fs = std::filesystem;

constexpr auto as_nobody
  = "setpriv --reuid 65534 --regid 65534 --clear-groups ";

bool does(const std::string& command) {
  return std::system((command + " 2>/dev/null").c_str()) == 0;
}

/// A folder for everybody, with a program that does what `sudo` does, but only
/// for the group of `as_nobody`: a test that is killed leaves it behind.
const auto& place() {
  static const auto x = [] {
    auto folder = std::make_unique<temp_folder>();
    fs::permissions(folder->path(), fs::perms::all);
    auto tool = (folder->path() / "as-root").string();
    auto works
      = ::geteuid() == 0
        && does(std::string{as_nobody} + COPPICE_BINARY " --version >/dev/null")
        && does("install -g 65534 -m 4750 /usr/bin/setpriv " + tool)
        && does(as_nobody + tool + " --reuid 0 --regid 0 --clear-groups true");
    if (!works) {
      folder.reset();
      skip_all("no program becomes root here");
    }
    return folder;
  }();
  return x->path();
}

} // namespace

CAF_TEST(a process of another user holds up nobody) {
  auto& folder = place();
  auto starter = folder / "start";
  std::ofstream{starter} << "#!/bin/sh\nexec " << as_nobody
                         << COPPICE_BINARY " \"$@\"\n";
  fs::permissions(starter, fs::perms::all);
  real_node node{folder,
                 "n1",
                 {{"task.term_grace", "100ms"}, {"keeper.stop_timeout", "10s"}},
                 starter.string()};
  node.start();
  auto c = connect(node);
  auto file = (folder / "pid").string();
  auto script = (folder / "as-root").string()
                + " --reuid 0 --regid 0 --clear-groups sh -c 'echo $$ > " + file
                + "; exec sleep 600'";
  std::vector<pid_t> left;
  auto begin = [&] {
    fs::remove(file);
    auto x = command(script);
    x.mutable_retry()->set_attempts(1);
    auto id = submit(*c, {x}).at(0);
    CAF_REQUIRE(eventually([&] { return read_file(file).ends_with('\n'); }));
    left.push_back(std::stoi(read_file(file)));
    return id;
  };
  // Cancelling it does not wait for the process either.
  auto cancelled = begin();
  CAF_CHECK_EQUAL(
    run_coppice({"cancel", "--connect", node.address(), cancelled}).code, 0);
  CAF_CHECK_EQUAL(await_end(*c, cancelled).state(), proto::CANCELLED);
  auto said = run_coppice({"logs", "--connect", node.address(), cancelled});
  CAF_CHECK(said.out.find("process " + std::to_string(left.front())
                          + " is still running: it belongs to another user")
            != std::string::npos);
  begin();
  CAF_CHECK_EQUAL(node.stop(), 0);
  for (auto pid : left) {
    auto name = "leaves process " + std::to_string(pid) + " (sleep) alone";
    CAF_CHECK(node.log().find(name) != std::string::npos);
    CAF_CHECK_EQUAL(::kill(pid, SIGKILL), 0);
  }
}
