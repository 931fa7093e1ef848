// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A manager whose disk fills up, and then has room again.

#include "tests/process/support/real_node.hpp"
#include "tests/process/support/small_disk.hpp"
#include "tests/support/skip.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <fstream>
#include <mutex>
#include <set>
#include <thread>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr uint64_t MiB = uint64_t{1} << 20;

/// Runs before the test engine starts threads: namespaces need a single thread.
const auto why_no_disk = allow_mounts();

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// Submits tasks from its own thread until it is stopped, and records those
/// that were acknowledged.
class constant_load {
public:
  explicit constant_load(const real_node& node) : port_(node.port()) {
    thread_ = std::thread{[this] { run(); }};
  }

  ~constant_load() {
    stop();
  }

  void stop() {
    stopping_ = true;
    if (thread_.joinable())
      thread_.join();
  }

  size_t count() const {
    std::unique_lock guard{lock_};
    return acknowledged_.size();
  }

  std::set<std::string> acknowledged() const {
    std::unique_lock guard{lock_};
    return acknowledged_;
  }

  /// Returns the errors that the cluster answered instead of accepting tasks.
  std::set<std::string> refusals() const {
    std::unique_lock guard{lock_};
    return refusals_;
  }

private:
  static proto::Request batch() {
    proto::Request x;
    for (auto i = 0; i < 10; ++i) {
      proto::TaskSpec spec;
      spec.set_kind("noop");
      spec.set_data(std::string(2'000, 'x'));
      spec.set_idempotency_key(make_idempotency_key());
      x.mutable_submit()->add_specs(spec.SerializeAsString());
    }
    return x;
  }

  void run() {
    client_options options;
    options.address = {"127.0.0.1", port_};
    options.persistence = options.answer = std::chrono::seconds{2};
    client c{options};
    auto request = batch();
    while (!stopping_) {
      std::this_thread::sleep_for(std::chrono::milliseconds{5});
      auto reply = c.ask(request); // The same batch until it is accepted.
      std::unique_lock guard{lock_};
      if (!reply)
        continue;
      if (reply.value().has_error())
        refusals_.insert(reply.value().error().message());
      for (auto& item : reply.value().submit().items()) {
        if (item.has_error())
          refusals_.insert(item.error().message());
        else
          acknowledged_.insert(item.id());
      }
      if (!reply.value().has_error())
        request = batch();
    }
  }

  uint16_t port_;
  std::atomic<bool> stopping_{false};
  mutable std::mutex lock_;
  std::set<std::string> acknowledged_;
  std::set<std::string> refusals_;
  std::thread thread_;
};

struct fixture {
  requirement needs{"a small disk", why_no_disk};

  /// Starts a node on the small disk.
  void launch(std::map<std::string, std::string> settings) {
    settings["data.dir"] = (disk.path() / "data").string();
    settings["worker.slots"] = "4";
    // A keeper that took a full disk for a crash would soon give up.
    settings["keeper.max_restarts"] = "3";
    node.emplace(folder.path(), "n1", settings);
    node->start();
  }

  void start(const std::map<std::string, std::string>& settings) {
    launch(settings);
    c = connect(*node);
  }

  command_result coppice(std::vector<std::string> words) {
    words.insert(words.begin() + 1, {"--connect", node->address()});
    return run_coppice(words);
  }

  /// Returns how often *text* is in the node's log.
  int logged(const std::string& text) const {
    auto log = node->log();
    auto n = 0;
    for (auto i = log.find(text); i != std::string::npos;
         i = log.find(text, i + 1))
      ++n;
    return n;
  }

  /// Returns whether the node has logged that it cannot write, and not yet that
  /// it can again.
  bool struggles() const {
    auto log = node->log();
    auto cannot = log.rfind("answers no requests until it succeeds");
    if (cannot == std::string::npos)
      return false;
    auto over = [&](const char* text) {
      auto at = log.rfind(text);
      return at != std::string::npos && at > cannot;
    };
    return !over("can write again") && !over("node is ready");
  }

  /// Fills the disk to the last page, until the node cannot write.
  bool fill_up() {
    return eventually([&] { return disk.leave(0) && struggles(); });
  }

  /// Kills all processes, and restarts them without a single free page.
  void start_on_full_disk() {
    node->kill_both();
    CAF_REQUIRE(disk.leave(0)); // Nobody is left to free any.
    node->start();
    CAF_REQUIRE(eventually(
      [&] { return logged("starts when there is free space") > 0; }));
  }

  /// Returns whether tasks are accepted again.
  static bool goes_on(const constant_load& load) {
    auto before = load.count();
    return eventually([&] { return load.count() > before + 50; });
  }

  /// Checks that each acknowledged task exists, and succeeded with exactly one
  /// attempt. Users must not see error codes of the database, above all not the
  /// one for a full map.
  void check_all(const constant_load& load) {
    size_t wrong = 0;
    for (auto& id : load.acknowledged()) {
      auto task = await_end(*c, id);
      auto good = 0;
      for (auto& attempt : task.attempts())
        good += attempt.outcome() == proto::SUCCEEDED;
      wrong += task.state() != proto::SUCCEEDED || good != 1;
    }
    CAF_CHECK_EQUAL(wrong, 0u);
    CAF_MESSAGE(load.count() << " tasks acknowledged");
    CAF_CHECK(!contains(node->log(), "MDB_"));
    for (auto& text : load.refusals())
      CAF_CHECK(!contains(text, "MDB_"));
  }

  temp_folder folder;
  small_disk disk{folder.path() / "disk", 64 * MiB};
  std::optional<real_node> node;
  std::unique_ptr<client> c;
};

/// No reserve, and maps that must grow.
const std::map<std::string, std::string> no_reserve{
  {"storage.reserve", "0B"},
  {"storage.map_size", "1MiB"},
  {"raft.trailing_entries", "16"},
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(disk_full_tests, fixture)

CAF_TEST(below the reserve new work is refused and all else goes on) {
  start({{"storage.reserve", "16MiB"}});
  auto go = folder.path() / "go";
  proto::TaskSpec spec;
  spec.set_kind("exec");
  for (auto* word : {"sh", "-c"})
    spec.mutable_exec()->add_argv(word);
  spec.mutable_exec()->add_argv("until [ -e " + go.string()
                                + " ]; do sleep 0.2; done");
  auto running = submit(*c, {spec, spec}).at(1);
  CAF_REQUIRE(eventually(
    [&] { return get_task(*c, running).state() == proto::RUNNING; }));
  auto pid = node->node_pid();
  CAF_REQUIRE(eventually([&] { return disk.leave(8 * MiB); }));
  command_result said;
  CAF_REQUIRE(eventually([&] {
    said = coppice({"run", "--", "true"});
    return said.code != 0;
  }));
  CAF_CHECK_EQUAL(said.code, 4);
  CAF_CHECK(contains(said.err, "less than storage.reserve is free on the disk"
                               " of"));
  CAF_CHECK(contains(said.err, "free some space"));
  auto tasks = coppice({"tasks"});
  CAF_CHECK_EQUAL(tasks.code, 0);
  CAF_CHECK(contains(tasks.out, running));
  std::ofstream{go}.flush();
  auto ended = await_end(*c, running);
  CAF_CHECK_EQUAL(ended.state(), proto::SUCCEEDED);
  CAF_CHECK_EQUAL(coppice({"run", "--", "true"}).code, 4);
  disk.make_room();
  CAF_CHECK(
    eventually([&] { return coppice({"run", "--", "true"}).code == 0; }));
  CAF_CHECK(node->node_pid() == pid);
}

CAF_TEST(a disk that is full to the last page stops work until it has room) {
  start(no_reserve);
  constant_load load{*node};
  CAF_REQUIRE(eventually([&] { return load.count() >= 100; }));
  auto pid = node->node_pid();
  for (auto round = 0; round < 3; ++round) {
    CAF_REQUIRE(fill_up());
    CAF_CHECK_EQUAL(coppice({"tasks"}).code, 0);
    disk.make_room();
    CAF_CHECK(goes_on(load));
  }
  CAF_CHECK(node->node_pid() == pid);
  load.stop();
  check_all(load);
}

CAF_TEST(a node that dies on a full disk comes back when there is room) {
  start(no_reserve);
  constant_load load{*node};
  CAF_REQUIRE(eventually([&] { return load.count() >= 100; }));
  CAF_REQUIRE(fill_up());
  CAF_REQUIRE(node->signal_node(SIGKILL));
  disk.make_room();
  CAF_CHECK(goes_on(load));
  CAF_REQUIRE(fill_up());
  start_on_full_disk();
  disk.make_room();
  CAF_CHECK(goes_on(load));
  load.stop();
  check_all(load);
}

CAF_TEST(a node that starts with hardly any room is no crash either) {
  start(no_reserve);
  constant_load load{*node};
  CAF_REQUIRE(eventually([&] { return load.count() >= 100; }));
  CAF_REQUIRE(fill_up());
  start_on_full_disk();
  // Page by page, so that each write of the start is the first to fail.
  auto is_up = [&] { return logged("node is ready") > 1; };
  while (!holds_within(is_up, std::chrono::milliseconds{700}))
    disk.give_back(4'096);
  // A new term may need a new page. Nothing else may end the node.
  auto restarts = logged("restarting the node");
  CAF_CHECK_LESS_OR_EQUAL(restarts, logged("cannot start: storage_failure"));
  CAF_CHECK_EQUAL(logged("; crash "), 0);
  disk.make_room();
  CAF_CHECK(goes_on(load));
  load.stop();
  check_all(load);
}

CAF_TEST(a node that cannot create its data keeps trying) {
  CAF_REQUIRE(disk.leave(MiB / 16));
  launch(no_reserve);
  CAF_REQUIRE(eventually([&] { return logged("while its disk is full") > 0; }));
  disk.make_room();
  constant_load load{*node};
  CAF_CHECK(goes_on(load));
}

CAF_TEST_FIXTURE_SCOPE_END()
