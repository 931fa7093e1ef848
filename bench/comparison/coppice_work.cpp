// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs one kind of work on a new cluster, and prints its figures, for
// bench/compare.
//
//   coppice_work COUNT --work NAME [--products N] [--shape 1|3|3t|1x16]
//                [--binary PROGRAM]

#include "bench/support/bench_cluster.hpp"
#include "bench/support/chains.hpp"
#include "bench/support/http_load.hpp"
#include "bench/support/leader_kills.hpp"
#include "bench/support/options.hpp"
#include "bench/support/workload.hpp"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <stdexcept>

using namespace coppice;
using namespace coppice::bench;

namespace {

struct order {
  int count = 0;
  int products = 1;
  shape cluster;
};

using figures = std::vector<double>;

void expect_successes(client& c, uint64_t least) {
  if (!test::eventually([&] { return count_succeeded(c, "") >= least; }))
    throw std::runtime_error{"some tasks have not succeeded"};
}

/// Returns the tasks per second that *run* takes to their ends.
figures measure_tasks(const order& x, auto run) {
  bench_cluster cluster{x.cluster};
  auto products = cluster.products(); // One in each shard.
  for (auto i = std::ssize(products); i < x.products; ++i)
    products.push_back("p" + std::to_string(i));
  run_all(cluster.c(), {x.products, products, {}, 1, 100}); // Creates them.
  auto before = count_succeeded(cluster.c(), "");
  auto rate = run(cluster.c(), load{x.count, products, {}});
  expect_successes(cluster.c(), before + static_cast<uint64_t>(x.count));
  return {rate};
}

figures batches(const order& x) {
  return measure_tasks(x, [](client& c, const load& work) {
    return run_all(c, work).tasks_per_second;
  });
}

figures backlog(const order& x) {
  return measure_tasks(x, [](client& c, const load& work) {
    hold(c, true);
    auto last = submit_all(c, work).last;
    auto begin = clock_type::now();
    hold(c, false);
    await_success(c, last);
    return work.tasks / seconds_since(begin);
  });
}

/// Submits for *count* milliseconds.
figures requests(const order& x) {
  auto with_gateway = x.cluster;
  with_gateway.http_port = test::free_port();
  bench_cluster cluster{with_gateway};
  auto spec = R"({"kind":"noop","text":")" + std::string(60, 'x') + R"("})";
  http_load work;
  work.port = with_gateway.http_port;
  work.request = "POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\n"
                 "Content-Type: application/json\r\nContent-Length: "
                 + std::to_string(spec.size()) + "\r\n\r\n" + spec;
  work.status = 201;
  work.connections = 64;
  work.span = std::chrono::milliseconds{x.count};
  auto got = run_http_load(work);
  if (got.errors > 0)
    throw std::runtime_error{got.first_error};
  // Tasks that still wait add to the time.
  auto end = clock_type::now();
  await_success(cluster.c(), test::submit(cluster.c(), {test::noop()}));
  auto seconds = x.count / 1e3 + seconds_since(end);
  expect_successes(cluster.c(), got.answers);
  return {static_cast<double>(got.answers) / seconds, got.p99_us / 1e3};
}

figures start(const order& x) {
  bench_cluster cluster{x.cluster};
  figures ms(static_cast<size_t>(x.count));
  std::ranges::generate(ms, [&] {
    return start_latency(cluster.c(), "p", cluster.folder() / "journal");
  });
  return {median(ms)};
}

figures chain(const order& x) {
  bench_cluster cluster{x.cluster};
  return {median(time_chains(cluster.c(), x.count))};
}

figures failover(const order& x) {
  test::real_cluster cluster{{}, {"a", "b", "c"}, nullptr, x.cluster.binary};
  return {median(time_failovers(cluster, x.count))};
}

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  try {
    auto xs = read_options(argc, argv,
                           {{"count", "1"},
                            {"work", "batches"},
                            {"products", "1"},
                            {"shape", "1"},
                            {"binary", COPPICE_BINARY}});
    std::map<std::string, figures (*)(const order&)> kinds{
      {"batches", batches}, {"backlog", backlog}, {"requests", requests},
      {"start", start},     {"chain", chain},     {"failover", failover}};
    use_disk(std::filesystem::current_path());
    order x{std::stoi(xs["count"]), std::stoi(xs["products"]),
            parse_shape(xs["shape"])};
    x.cluster.binary = xs["binary"];
    for (auto figure : kinds.at(xs["work"])(x))
      std::printf("%f\n", figure);
    return 0;
  } catch (const std::exception& x) {
    std::fprintf(stderr, "coppice_work: %s\n", x.what());
    return 1;
  }
}
