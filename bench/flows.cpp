// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Compares runs of many flows of many products, with jobs of the kind `noop`,
// with as many plain tasks of the same products in the same rounds: how many
// succeed per second, and what they cost the manager. One flow in ten has a
// distributed job. Also measures how long a chain of 400 jobs takes when
// nothing else runs.
//
//   flows [FLOWS] [--rounds N] [--chains N] [--folder DIR]

#include "bench/support/bench_cluster.hpp"
#include "bench/support/chains.hpp"
#include "bench/support/options.hpp"
#include "bench/support/workload.hpp"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::bench;

namespace {

constexpr int flows_of_a_product = 5;

constexpr int jobs_of_a_flow = 10;

/// Pieces of the distributed job that one flow in ten has.
constexpr int pieces = 900;

/// Number of requests in flight.
constexpr size_t window = 200;

int count_jobs(int flows) {
  return flows * jobs_of_a_flow + flows / 10 * pieces;
}

/// Sends all of *xs*, many at a time.
/// @returns The ids of everything that was started.
std::vector<std::string> ask_all(client& c, std::vector<proto::Request> xs) {
  std::vector<std::string> ids;
  std::deque<client::call_ptr> open;
  auto finish = [&] {
    auto reply = c.finish(open.front());
    open.pop_front();
    if (!reply || reply.value().has_error())
      throw std::runtime_error{reply ? reply.value().error().message()
                                     : to_string(reply.error())};
    for (auto& item : reply.value().submit().items()) {
      if (item.has_error())
        throw std::runtime_error{item.error().message()};
      ids.push_back(item.id());
    }
  };
  if (auto okay = c.connect(); !okay)
    throw std::runtime_error{to_string(okay.error())};
  for (auto& x : xs) {
    open.push_back(c.begin(std::move(x)));
    if (open.size() == window)
      finish();
  }
  while (!open.empty())
    finish();
  return ids;
}

/// Waits until all have succeeded. Starts with the last ones, because they end
/// in roughly this order.
void await_all(client& c, std::vector<std::string> ids) {
  constexpr size_t page = 500;
  while (!ids.empty()) {
    auto n = std::min(ids.size(), page);
    proto::Request request;
    request.mutable_get()->mutable_ids()->Add(ids.end() - static_cast<long>(n),
                                              ids.end());
    auto reply = test::ask(c, request);
    auto have_ended = true;
    for (auto& x : reply.get().items()) {
      if (test::has_ended(x.task()) && x.task().state() != proto::SUCCEEDED)
        throw std::runtime_error{"a run failed"};
      have_ended &= test::has_ended(x.task());
    }
    if (have_ended)
      ids.resize(ids.size() - n);
    else
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
}

struct cost {
  double per_second = 0;
  double cpu_us = 0;
};

/// Measures work from its first submit to its end. The worker starts only once
/// everything is accepted: otherwise plain tasks would never wait.
/// @param submit Returns the ids whose success means that all work succeeded.
template <class F>
cost measure(bench_cluster& cluster, int n, F submit) {
  hold(cluster.c(), true);
  auto before = cluster.work();
  auto begin = clock_type::now();
  auto ids = submit();
  hold(cluster.c(), false);
  await_all(cluster.c(), std::move(ids));
  auto seconds = seconds_since(begin);
  auto done = cluster.work() - before;
  return {n / seconds, done.cpu_seconds * 1e6 / n};
}

/// Defines the flows and runs each of them once.
cost run_flows(bench_cluster& cluster, int flows) {
  std::vector<proto::Request> definitions;
  std::vector<proto::Request> starts;
  for (auto i = 0; i < flows; ++i) {
    auto flow = make_flow("p" + std::to_string(i / flows_of_a_product) + "/f"
                            + std::to_string(i),
                          jobs_of_a_flow);
    if (i % 10 == 0)
      flow.mutable_jobs(jobs_of_a_flow / 2)
        ->set_split(std::to_string(pieces + 1));
    starts.push_back(start_of(flow.name()));
    *definitions.emplace_back()
       .mutable_change_flows()
       ->mutable_change()
       ->add_put() = std::move(flow);
  }
  ask_all(cluster.c(), std::move(definitions));
  return measure(cluster, count_jobs(flows),
                 [&] { return ask_all(cluster.c(), std::move(starts)); });
}

/// Runs as many plain tasks of the same products.
cost run_tasks(bench_cluster& cluster, int flows) {
  load work;
  work.tasks = count_jobs(flows);
  work.products.clear();
  for (auto i = 0; i < std::max(flows / flows_of_a_product, 1); ++i)
    work.products.push_back("p" + std::to_string(i));
  return measure(cluster, work.tasks,
                 [&] { return submit_all(cluster.c(), work).last; });
}

void compare(int flows, int rounds) {
  std::vector<double> ratios;
  std::vector<double> plain;
  std::vector<double> jobs;
  std::vector<double> cpu;
  auto n = count_jobs(flows);
  for (auto i = 0; i < rounds; ++i) {
    bench_cluster cluster{shape{}};
    auto x = run_tasks(cluster, flows);
    auto y = run_flows(cluster, flows);
    plain.push_back(x.per_second);
    jobs.push_back(y.per_second);
    ratios.push_back(y.per_second / x.per_second);
    cpu.push_back(y.cpu_us / x.cpu_us);
  }
  std::printf("%d rounds of %d plain tasks, and of %d flows of %d products with"
              " as many jobs; medians\n"
              "  tasks/s                       %.0f\n"
              "  jobs/s                        %.0f\n"
              "  to tasks/s                    %.2f\n"
              "  processor time to that of tasks %.2f\n"
              "  jobs a day, at that rate      %.0f million\n",
              rounds, n, flows, flows / flows_of_a_product, median(plain),
              median(jobs), median(ratios), median(cpu),
              median(jobs) * 86'400 / 1e6);
}

void print_chains(int chains) {
  bench_cluster cluster{shape{}};
  auto seconds = time_chains(cluster.c(), chains);
  std::printf(
    "%d chains of %d jobs, one after the other: median %.3f s, longest"
    " %.3f s, %.2f ms a step\n",
    chains, chain_steps, median(seconds), *std::ranges::max_element(seconds),
    median(seconds) * 1'000 / chain_steps);
}

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  try {
    auto options = read_options(
      argc, argv,
      {{"count", "10000"}, {"rounds", "3"}, {"chains", "20"}, {"folder", "."}});
    use_disk(std::filesystem::absolute(options["folder"]));
    print_chains(std::atoi(options["chains"].c_str()));
    compare(std::atoi(options["count"].c_str()),
            std::atoi(options["rounds"].c_str()));
    return 0;
  } catch (const std::exception& x) {
    std::fprintf(stderr, "flows: %s\n", x.what());
    return 1;
  }
}
