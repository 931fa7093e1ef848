// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Everyday accidents: signals to all processes, deleted folders, endless output
// and wrong clocks.

#include "tests/process/support/real_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <sstream>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

namespace fs = std::filesystem;

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// Returns *pid* and all of its descendants, parents first.
std::vector<pid_t> tree_of(pid_t pid) {
  std::vector<pid_t> out{pid};
  for (size_t i = 0; i < out.size(); ++i) {
    auto id = std::to_string(out[i]);
    std::istringstream in{
      read_file("/proc/" + id + "/task/" + id + "/children")};
    for (pid_t child = 0; in >> child;)
      out.push_back(child);
  }
  return out;
}

/// Returns the space that the files in *dir* take on the disk, or `nullopt` if
/// some were deleted meanwhile.
std::optional<uint64_t> disk_usage(const fs::path& dir) {
  uint64_t bytes = 0;
  std::error_code err;
  fs::recursive_directory_iterator i{dir, err};
  for (; !err && i != fs::recursive_directory_iterator{}; i.increment(err)) {
    struct stat facts{};
    if (::lstat(i->path().c_str(), &facts) == 0 && S_ISREG(facts.st_mode))
      bytes += static_cast<uint64_t>(facts.st_blocks) * 512;
  }
  return err ? std::nullopt : std::optional{bytes};
}

int64_t now_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch())
    .count();
}

struct fixture {
  explicit fixture(std::map<std::string, std::string> settings
                   = {{"worker.output_max", "1MiB"}, {"worker.slots", "4"}})
    : node(folder.path(), "n1", std::move(settings)) {}

  void begin() {
    node.start();
    c = connect(node);
  }

  /// Starts the node with a wall clock that is off by *much*.
  void begin_at(const std::string& much) {
    node.set_clock(much);
    begin();
  }

  /// Stops the node, and starts it with the right time.
  void begin_again() {
    CAF_CHECK_EQUAL(node.stop(), 0);
    node.set_clock("");
    begin();
  }

  command_result coppice(std::vector<std::string> words) {
    words.insert(words.begin() + 1, {"--connect", node.address()});
    return run_coppice(words);
  }

  /// Submits a command and waits until it runs.
  std::string run(const std::string& script) {
    auto x = command(script);
    x.mutable_retry()->set_attempts(1);
    auto id = submit(*c, {x}).at(0);
    CAF_REQUIRE(
      eventually([&] { return get_task(*c, id).state() == proto::RUNNING; }));
    return id;
  }

  temp_folder folder;
  real_node node;
  std::unique_ptr<client> c;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(accidents_tests, fixture)

CAF_TEST(a signal to all processes of a node ends no task) {
  begin();
  std::vector<std::string> ids;
  for (auto script : {"sleep 600", "trap 'exit 0' TERM; sleep 600 & wait"})
    ids.push_back(run(script));
  for (auto pid : tree_of(node.keeper_pid()))
    ::kill(pid, SIGTERM);
  CAF_CHECK_EQUAL(node.wait(), 0);
  begin();
  for (auto& id : ids) {
    auto task = get_task(*c, id);
    CAF_MESSAGE(task.ShortDebugString());
    CAF_CHECK(!has_ended(task));
    CAF_CHECK_EQUAL(task.tries(), 0u);
  }
}

CAF_TEST(a data folder that is deleted is not followed by an empty one) {
  begin();
  auto id = submit(*c, {noop()}).at(0);
  await_end(*c, id);
  fs::remove_all(node.data());
  CAF_CHECK(eventually(
    [&] { return contains(coppice({"nodes"}).out, "was deleted"); }));
  CAF_CHECK(eventually([&] {
    auto refused = coppice({"run", "--", "true"});
    return refused.code == 4
           && contains(refused.err, "was deleted while it ran");
  }));
  auto backup = (folder.path() / "backup").string();
  CAF_CHECK_EQUAL(coppice({"backup", backup}).code, 0);
  node.signal_node(SIGKILL);
  CAF_CHECK_EQUAL(node.wait(), 2);
  node.start();
  CAF_CHECK_EQUAL(node.wait(), 2);
  CAF_CHECK(contains(node.log(), "restore a backup"));
  auto restored = run_coppice(
    {"restore", backup, "--config", (folder.path() / "n1.conf").string()});
  CAF_CHECK_EQUAL(restored.err, "");
  begin();
  CAF_CHECK_EQUAL(get_task(*c, id).state(), proto::SUCCEEDED);
}

CAF_TEST(a worker whose data folder is deleted starts anew) {
  begin();
  real_node worker{
    folder.path(),
    "w1",
    {{"node.roles", "worker"}, {"worker.managers", node.address()}}};
  worker.start();
  CAF_REQUIRE(eventually([&] { return takes_tasks(find_node(*c, "w1")); }));
  auto before = find_node(*c, "w1").incarnation();
  fs::remove_all(worker.data());
  CAF_CHECK(eventually([&] {
    auto x = find_node(*c, "w1");
    return x.incarnation() != before && takes_tasks(x);
  }));
  CAF_CHECK(fs::exists(worker.data() / "VERSION"));
}

CAF_TEST(output without end costs only its middle) {
  begin();
  auto x = command("echo begin; head -c 30000000 /dev/zero | tr '\\0' x;"
                   "sleep 4; echo; echo end");
  x.mutable_retry()->set_attempts(1);
  auto id = submit(*c, {x}).at(0);
  CAF_CHECK_EQUAL(await_end(*c, id).state(), proto::SUCCEEDED);
  CAF_CHECK(eventually([&] {
    auto bytes = disk_usage(node.data() / "work");
    return bytes && *bytes < uint64_t{2} << 20;
  }));
  auto said = coppice({"logs", id});
  CAF_CHECK(said.out.starts_with("begin\nx"));
  CAF_CHECK(said.out.ends_with("x\nend\n"));
  CAF_CHECK(contains(said.err, "are missing here"));
}

CAF_TEST(a task with many variables is known again by its key) {
  begin();
  std::vector<std::string> words{"run", "--key", "k", patience_option};
  for (auto letter = 'A'; letter <= 'H'; ++letter)
    words.insert(words.end(), {"--env", std::string{letter} + "=1"});
  words.insert(words.end(), {"--", "true"});
  auto first = coppice(words);
  CAF_CHECK_EQUAL(first.code, 0);
  for (auto i = 0; i < 10; ++i)
    CAF_CHECK_EQUAL(coppice(words).out, first.out);
}

CAF_TEST(a clock that was ahead delays nothing) {
  begin_at("+2h");
  await_end(*c, submit(*c, {noop()}).at(0));
  begin_again();
  auto x = command("[ $COPPICE_ATTEMPT -gt 1 ]");
  x.mutable_retry()->set_attempts(2);
  x.mutable_retry()->mutable_backoff()->set_nanos(200'000'000);
  auto id = submit(*c, {x}).at(0);
  auto task = await_end(*c, id);
  CAF_CHECK_EQUAL(task.state(), proto::SUCCEEDED);
  // Users see the right date anyway.
  CAF_CHECK(std::abs(task.submitted_ms() - now_ms()) < 60'000);
  CAF_CHECK(std::abs(task.changed_ms() - now_ms()) < 60'000);
}

CAF_TEST(a node that was off for days takes no time from its tasks) {
  begin_at("-3d");
  auto gate = folder.path() / "gate";
  auto x = command("until [ -e " + gate.string() + " ]; do sleep 0.2; done");
  x.mutable_timeouts()->mutable_total()->set_seconds(3'600);
  auto id = submit(*c, {x}).at(0);
  CAF_REQUIRE(
    eventually([&] { return get_task(*c, id).state() == proto::RUNNING; }));
  begin_again();
  std::ofstream{gate}.flush();
  CAF_CHECK_EQUAL(await_end(*c, id).state(), proto::SUCCEEDED);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(the last of three managers begins a cluster of its own) {
  real_cluster x;
  x.start();
  auto c = x.connect_to_all();
  auto id = submit(*c, {noop()}).at(0);
  await_end(*c, id);
  CAF_REQUIRE(eventually(
    [&] { return votes(*c, "a") && votes(*c, "b") && votes(*c, "c"); }));
  auto& last = *x.nodes[0];
  for (size_t i = 1; i < x.nodes.size(); ++i) {
    x.nodes[i]->kill_both();
    fs::remove_all(x.nodes[i]->data());
  }
  // It may take a while until the last manager notices.
  CAF_CHECK(eventually([&] {
    auto said = run_coppice(
      {"managers", "--connect", x.addresses(), "--patience", "2s"});
    CAF_MESSAGE(said.err);
    return contains(said.err, "1 of 3 managers connected, no majority");
  }));
  last.stop();
  auto former = last.data().string() + ".old";
  fs::rename(last.data(), former);
  auto config = (x.folder.path() / (last.name() + ".conf")).string();
  auto done = run_coppice({"restore", former, "--config", config});
  CAF_CHECK_EQUAL(done.err, "");
  CAF_CHECK(contains(done.out, "are lost"));
  for (auto& node : x.nodes)
    node->start();
  auto again = x.connect_to_all();
  CAF_CHECK_EQUAL(get_task(*again, id).state(), proto::SUCCEEDED);
  CAF_CHECK(
    eventually([&] { return votes(*again, "b") && votes(*again, "c"); }));
}
