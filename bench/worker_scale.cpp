// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Measures what many workers cost a manager with many shards: when they are
// idle, while each runs ten long tasks, and when the manager restarts.
//
//   worker_scale [WORKERS] [--shards N] [--spread no|yes] [--rest SECONDS]
//                [--folder DIR] [--program FILE]
//
// By default, each measurement lasts as long as the interval at which a worker
// reports to quiet shards, so that it includes that cost exactly once.
//
// A worker's tasks come from one shard, or with "--spread yes" from many.
//
// The manager is real. One process imitates the workers, with the real code for
// their side of the protocol. They share one connection, so the cost of
// thousands of sockets and their heartbeats is not included.

#include "bench/support/bench_cluster.hpp"
#include "bench/support/options.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/worker_crowd.hpp"
#include "bench/support/workload.hpp"
#include "tests/process/support/real_node.hpp"

#include <signal.h>

#include <chrono>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::bench;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

constexpr uint32_t slots = 10;

struct scale_options {
  size_t workers = 0;
  uint32_t shards = 0;
  bool spreads = false;
  std::chrono::seconds rest;
  std::string program;
};

class scale_run {
public:
  explicit scale_run(const scale_options& x)
    : options_(x),
      manager_(folder_.path(), "m1",
               {{"node.roles", "manager"},
                {"cluster.shards", std::to_string(x.shards)},
                {"net.timeout", "60s"}},
               x.program),
      nodes_(0),
      workers_(nodes_, x.shards) {}

  void join() {
    start_manager();
    auto begin = clock_type::now();
    for (size_t i = 0; i < options_.workers; ++i) {
      nodes_.tell(nodes_.add(), order::enter);
      workers_.add(i, slots, label_for(i));
      // Machines do not all boot in the same instant.
      await("the workers do not connect", [&] {
        return workers_.done().connected + size_t{50} * options_.shards
               >= workers_.sessions();
      });
    }
    await_sessions();
    std::printf("%zu workers join %u shards in %.1f s\n", options_.workers,
                options_.shards, seconds_since(begin));
  }

  void rest(const char* what) {
    // Until the workers have stopped telling the shards of each change.
    std::this_thread::sleep_for(
      std::min<std::chrono::seconds>(options_.rest, 8s));
    auto sent = workers_.done().sent.load();
    auto before = work_of(pid());
    auto begin = clock_type::now();
    std::this_thread::sleep_for(options_.rest);
    auto seconds = seconds_since(begin);
    auto used = work_of(pid()) - before;
    std::printf("%s: %.1f %% of a core, %.0f MB of memory, %.0f kB/s written, "
                "%.0f pulls and reports per second\n",
                what, 100 * used.cpu_seconds / seconds,
                double(memory_of(pid()).anonymous) / 1e6,
                double(used.written_bytes) / 1e3 / seconds,
                double(workers_.done().sent - sent) / seconds);
    std::vector<double> times;
    for (auto i = 0; i < 5; ++i) {
      begin = clock_type::now();
      auto said = run_program(
        {options_.program, "status", "--connect", manager_.address()});
      if (said.code != 0)
        throw std::runtime_error{"status fails: " + said.err};
      times.push_back(seconds_since(begin));
    }
    std::printf("  coppice status: %.2f s (median of 5)\n", median(times));
    std::fflush(stdout);
  }

  void start_tasks() {
    auto begin = clock_type::now();
    auto products = spread_products(options_.shards);
    std::vector<std::vector<proto::TaskSpec>> batches(options_.shards);
    for (size_t i = 0; i < tasks(); ++i) {
      auto shard = i / slots % options_.shards;
      auto& x = batches[shard].emplace_back();
      x.set_kind("sleep");
      x.set_product(products[shard]);
      x.set_idempotency_key(std::to_string(i));
      x.mutable_sleep()->mutable_duration()->set_seconds(86'400);
      if (!options_.spreads)
        x.add_labels(label_for(shard));
      if (batches[shard].size() == 500)
        submit(*client_, std::exchange(batches[shard], {}));
    }
    for (auto& xs : batches)
      if (!xs.empty())
        submit(*client_, xs);
    await("the tasks do not start",
          [&] { return workers_.done().started >= tasks(); });
    std::printf("%zu tasks start in %.1f s\n", tasks(), seconds_since(begin));
  }

  /// @returns Whether no lease was lost.
  bool restart() {
    manager_.kill_both();
    await("the workers miss the crash",
          [&] { return workers_.done().connected == 0; });
    auto begin = clock_type::now();
    start_manager();
    await_sessions();
    auto took = seconds_since(begin);
    // By then, a lease that was not renewed has expired.
    std::this_thread::sleep_for(
      std::min<std::chrono::seconds>(options_.rest, 15s));
    proto::Request request;
    request.mutable_counts();
    auto reply = ask(*client_, request);
    size_t running = 0;
    for (auto& x : reply.counts().items())
      running += x.running();
    auto& done = workers_.done();
    std::printf("after kill -9, all are connected again in %.1f s; %zu tasks "
                "run, %zu were stopped\n",
                took, running, done.stopped.load());
    return running == tasks() && done.started == tasks() && done.stopped == 0;
  }

private:
  static void await(const char* failure, const std::function<bool()>& f) {
    if (!holds_within(f, 2min))
      throw std::runtime_error{failure};
  }

  void await_sessions() {
    await("the workers do not connect",
          [&] { return workers_.done().connected == workers_.sessions(); });
  }

  void start_manager() {
    manager_.start();
    client_ = connect(manager_);
    if (!client_->connect())
      throw std::runtime_error{"the manager does not start"};
    nodes_.connect(manager_.host(), manager_.port());
  }

  std::string label_for(size_t worker) const {
    return "rack=" + std::to_string(worker % options_.shards);
  }

  size_t tasks() const {
    return options_.workers * slots;
  }

  pid_t pid() const {
    return manager_.node_pid().value_or(0);
  }

  scale_options options_;
  temp_folder folder_;
  real_node manager_;
  std::unique_ptr<client> client_;
  crowd nodes_;
  worker_crowd workers_;
};

int run(const scale_options& options) {
  scale_run x{options};
  x.join();
  // How tasks are spread makes no difference to idle workers.
  if (!options.spreads)
    x.rest("idle");
  x.start_tasks();
  x.rest(options.spreads ? "with tasks from many shards each"
                         : "with tasks from one shard each");
  return x.restart() ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  try {
    auto xs = read_options(argc, argv,
                           {{"count", "2000"},
                            {"shards", "16"},
                            {"spread", "no"},
                            {"rest", "300"},
                            {"folder", "."},
                            {"program", COPPICE_BINARY}});
    use_disk(std::filesystem::absolute(xs["folder"]));
    return run({static_cast<size_t>(std::max(1, std::stoi(xs["count"]))),
                static_cast<uint32_t>(std::max(1, std::stoi(xs["shards"]))),
                xs["spread"] == "yes",
                std::chrono::seconds{std::max(1, std::stoi(xs["rest"]))},
                xs["program"]});
  } catch (const std::exception& x) {
    std::fprintf(stderr, "worker_scale: %s\n", x.what());
    return 1;
  }
}
