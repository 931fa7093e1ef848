// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Upgrades three managers one by one from the previous release to this version
// under load, back, and to this version for good. Each time, the first manager
// that has switched creates a shard. A worker stays on the previous release.
// Nothing may be lost, and no request may wait longer than a fail-over takes.
//
//   upgrade_trial OLD_BINARY

#include "runtime/group_name.hpp"
#include "storage/tables/formats.hpp"
#include "tests/process/support/real_cluster.hpp"

#include <signal.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <exception>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

using clock = std::chrono::steady_clock;

/// Time for two elections, while managers may be busy with their start.
constexpr auto longest_wait = 5s;

void demand(bool condition, const std::string& otherwise) {
  if (!condition)
    throw std::runtime_error{otherwise};
}

/// Returns *x* for the product that is bound to *shard*.
proto::TaskSpec for_shard(uint32_t shard, proto::TaskSpec x) {
  x.set_product("p" + std::to_string(shard));
  return x;
}

/// Submits tasks one after another, and measures how long each takes.
class load {
public:
  explicit load(real_cluster& to) : thread_([this, &to] { run(to); }) {}

  ~load() {
    stop();
  }

  std::set<std::string> stop() {
    done_ = true;
    if (thread_.joinable())
      thread_.join();
    return ids_;
  }

  /// Returns the longest time since the last call, and resets it.
  std::chrono::milliseconds take_longest() {
    return std::chrono::milliseconds{longest_ms_.exchange(0)};
  }

  /// The number of shards that get tasks, in turn.
  std::atomic<uint32_t> shards = 1;

private:
  void run(real_cluster& to) {
    auto c = to.connect_to_all();
    for (uint32_t turn = 0; !done_; ++turn) {
      auto spec = for_shard(turn % shards, noop());
      auto begin = clock::now();
      for (auto& id : submit(*c, {spec, spec}))
        if (!ids_.insert(id).second)
          std::printf("  FAULT: %s was given twice\n", id.c_str());
      auto took = std::chrono::duration_cast<std::chrono::milliseconds>(
        clock::now() - begin);
      longest_ms_ = std::max<int64_t>(longest_ms_, took.count());
    }
  }

  std::atomic<bool> done_ = false;
  std::atomic<int64_t> longest_ms_ = 0;
  std::set<std::string> ids_;
  std::thread thread_;
};

class upgrade {
public:
  explicit upgrade(std::string old)
    : old_(std::move(old)),
      cluster_({}, {"a", "b", "c"}, nullptr, old_),
      worker_(
        cluster_.folder.path(), "w",
        {{"node.roles", "worker"}, {"worker.managers", cluster_.addresses()}},
        old_) {
    // nop
  }

  void run() {
    cluster_.start();
    worker_.start();
    client_ = cluster_.connect_to_all();
    for (auto& x : cluster_.nodes)
      await_vote(*x);
    use_worker();
    auto incarnation = find_node(*client_, "w").incarnation();
    load work{cluster_};
    roll("to this version", work, COPPICE_BINARY);
    roll("back", work, old_);
    roll("to this version for good", work, COPPICE_BINARY,
         {"--cluster.upgrade_after=0s"});
    for (auto& group : groups_)
      demand(
        eventually([&] { return state_of(group).format() == tables_format; }),
        group + " keeps its format");
    check_refusal();
    use_worker();
    demand(find_node(*client_, "w").incarnation() == incarnation,
           "the worker has restarted");
    auto old_client
      = run_program({old_, "run", "--wait", "--connect", cluster_.addresses(),
                     patience_option, "--", "true"});
    demand(old_client.code == 0,
           "the previous client fails: " + old_client.err);
    std::printf("the previous worker has run %zu scripts from %u shards\n",
                scripts_.size(), shards());
    auto ids = work.stop();
    for (auto& id : ids)
      demand(await_end(*client_, id).state() == proto::SUCCEEDED,
             id + " did not succeed");
    check_replicas();
    std::printf("%zu tasks acknowledged, each succeeded\n", ids.size());
  }

private:
  uint32_t shards() const {
    return static_cast<uint32_t>(groups_.size() - 1);
  }

  /// Returns what the leader of *group* knows; nothing if there is none.
  proto::ManagersReply state_of(const std::string& group) {
    proto::Request request;
    request.mutable_managers()->set_of_group(group);
    auto reply = client_->ask(request);
    return reply ? reply.value().managers() : proto::ManagersReply{};
  }

  void await_vote(const real_node& x) {
    auto is_voter = [&](const proto::Manager& y) {
      return y.name() == x.name() && y.connected()
             && (y.role() == proto::Manager::VOTER
                 || y.role() == proto::Manager::LEADER);
    };
    for (auto& group : groups_)
      demand(eventually([&] {
               auto state = state_of(group);
               return std::ranges::any_of(state.managers(), is_voter);
             }),
             x.name() + " does not vote in " + group);
  }

  void make_leader(const real_node& x, const std::string& group) {
    proto::Request request;
    request.mutable_manager()->set_of_group(group);
    request.mutable_manager()->set_transfer(x.name());
    demand(eventually([&] {
             if (state_of(group).node() == x.name())
               return true;
             static_cast<void>(client_->ask(request));
             std::this_thread::sleep_for(200ms);
             return false;
           }),
           x.name() + " does not lead " + group);
  }

  /// Runs a script from each shard on the worker of the previous release.
  void use_worker() {
    for (uint32_t shard = 0; shard < shards(); ++shard) {
      proto::TaskSpec spec;
      spec.set_kind("exec");
      spec.set_node(worker_.name());
      spec.mutable_exec()->set_script("true");
      auto& id = scripts_.emplace_back(
        submit(*client_, {for_shard(shard, spec)}).at(0));
      demand(await_end(*client_, id).state() == proto::SUCCEEDED,
             id + " did not succeed on the worker");
    }
  }

  /// Lets the first manager create a shard, and lets both versions lead that.
  void add_shard(load& work) {
    auto shard = shards();
    make_leader(*cluster_.nodes[0], "cluster");
    groups_.push_back(shard_group(shard));
    for (auto& x : cluster_.nodes)
      await_vote(*x);
    proto::Request request;
    request.mutable_bind()->set_product(for_shard(shard, {}).product());
    request.mutable_bind()->set_shard(shard);
    demand(!ask(*client_, request).has_error(),
           groups_.back() + " takes no product");
    work.shards = shards();
    for (size_t i : {0, 1}) {
      make_leader(*cluster_.nodes[i], groups_.back());
      use_worker();
    }
  }

  /// Restarts managers one by one with *binary*, and kills every second one.
  void roll(const char* where, load& work, const std::string& binary,
            std::vector<std::string> more = {}) {
    more.push_back("--cluster.shards=" + std::to_string(shards() + 1));
    work.take_longest();
    for (size_t i = 0; i < cluster_.nodes.size(); ++i) {
      auto& x = *cluster_.nodes[i];
      if (i % 2 == 0)
        demand(x.stop() == 0, x.name() + " does not stop in order");
      else
        x.kill_both();
      x.become(binary, more);
      x.start();
      await_vote(x);
      if (i == 0)
        add_shard(work);
      use_worker();
      std::this_thread::sleep_for(1s);
    }
    auto longest = work.take_longest();
    std::printf("%-26s longest submit %lld ms\n", where,
                static_cast<long long>(longest.count()));
    demand(longest < longest_wait, "a submit took too long");
  }

  /// Checks that the previous release is refused, and says why.
  void check_refusal() {
    auto& x = *cluster_.nodes[0];
    x.stop();
    x.become(old_);
    x.start();
    demand(eventually([&] {
             return x.log().find("written by a newer") != std::string::npos;
           }),
           "the previous release does not say why it cannot start");
    x.kill_both();
    x.become(COPPICE_BINARY);
    x.start();
    await_vote(x);
    std::printf("the previous release is refused from then on\n");
  }

  /// Checks that each manager's own tables show the scripts as succeeded.
  void check_replicas() {
    proto::Request request;
    request.set_stale(true);
    request.mutable_get()->mutable_ids()->Add(scripts_.begin(), scripts_.end());
    for (auto& x : cluster_.nodes) {
      auto own = connect(*x);
      demand(eventually([&] {
               auto reply = ask(*own, request);
               return std::ranges::count(
                        reply.get().items(), proto::SUCCEEDED,
                        [](auto& y) { return y.task().state(); })
                      == std::ssize(scripts_);
             }),
             "the tables of " + x->name() + " differ");
    }
  }

  std::string old_;
  real_cluster cluster_;
  real_node worker_;
  std::vector<std::string> groups_{"cluster", shard_group(0)};
  /// The ids of the tasks for the worker.
  std::vector<std::string> scripts_;
  std::unique_ptr<client> client_;
};

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  if (argc != 2) {
    std::fputs("usage: upgrade_trial OLD_BINARY\n", stderr);
    return 2;
  }
  try {
    upgrade{argv[1]}.run();
  } catch (const std::exception& x) {
    std::printf("FAULT: %s\n", x.what());
    return 1;
  }
  return 0;
}
