// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Measures many triggers, a tenth of which are due in the same second: how late
// their runs are accepted, and how late they end, with one job of the kind
// `noop` each; and how much memory a trigger takes in its manager.
//
//   triggers [TRIGGERS] [--rest SECONDS] [--folder DIR]

#include "bench/support/bench_cluster.hpp"
#include "bench/support/options.hpp"
#include "bench/support/workload.hpp"
#include "runtime/calendar/time_zones.hpp"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::bench;

namespace {

constexpr int of_a_product = 1'000;

constexpr int of_a_request = 500;

/// Maximum time until all runs are accepted and have ended.
constexpr auto patience = std::chrono::seconds{300};

std::string product_of(int i) {
  return "p" + std::to_string(i / of_a_product);
}

/// Defines the triggers from *first* up to *last*, with the schedule *rules*.
void define(client& c, int first, int last, const proto::Schedule& rules) {
  for (auto i = first; i < last;) {
    proto::Request request;
    auto& change = *request.mutable_change_flows()->mutable_change();
    for (auto end = std::min(i + of_a_request, last); i < end; ++i) {
      auto& x = *change.add_put_triggers();
      x.set_name(product_of(i) + "/t" + std::to_string(i));
      x.mutable_task()->set_kind("noop");
      *x.mutable_schedule() = rules;
    }
    test::ask(c, request);
  }
}

/// Delays of runs after their due time, in milliseconds.
struct delays {
  std::vector<double> accepted;
  std::vector<double> ended;
};

/// Waits until all runs of a product have ended, and adds their delays.
void add_delays(client& c, const std::string& product, int n, int64_t due_ms,
                delays& out) {
  auto end = clock_type::now() + patience;
  for (;;) {
    proto::Request request;
    request.mutable_list()->set_product(product);
    request.mutable_list()->set_limit(1'000);
    auto reply = test::ask(c, request);
    auto& tasks = reply.list().tasks();
    auto all = tasks.size() == n
               && std::all_of(tasks.begin(), tasks.end(), test::has_ended);
    if (all) {
      for (auto& x : tasks) {
        out.accepted.push_back(static_cast<double>(x.submitted_ms() - due_ms));
        out.ended.push_back(static_cast<double>(x.changed_ms() - due_ms));
      }
      return;
    }
    if (clock_type::now() > end)
      throw std::runtime_error{product + " has " + std::to_string(tasks.size())
                               + " runs, not " + std::to_string(n)};
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }
}

void print(const char* what, std::vector<double> xs) {
  std::ranges::sort(xs);
  auto at = [&](double part) {
    return xs[static_cast<size_t>(part * static_cast<double>(xs.size() - 1))];
  };
  std::printf(
    "  %s after it was due: median %.0f ms, p99 %.0f ms, last %.0f ms\n", what,
    at(0.5), at(0.99), at(1));
}

/// @param rest Must be longer than changes stay in memory before a flush, and
///             than freed memory is kept.
uint64_t memory_of_leader(bench_cluster& cluster, std::chrono::seconds rest) {
  std::this_thread::sleep_for(rest);
  return memory_of(*cluster.leader().node_pid()).anonymous;
}

void run(int n, std::chrono::seconds rest) {
  bench_cluster cluster{shape{}};
  auto& c = cluster.c();
  auto due = n / 10;
  auto empty = memory_of_leader(cluster, rest);
  proto::Schedule yearly;
  yearly.add_cron("30 2 1 1 *");
  yearly.set_zone("Europe/Berlin");
  auto begin = clock_type::now();
  define(c, due, n, yearly);
  std::printf("%d triggers\n  defined %.0f a second\n", n,
              (n - due) / seconds_since(begin));
  auto full = memory_of_leader(cluster, rest);
  std::printf("  memory of the manager: %.0f bytes a trigger\n",
              (static_cast<double>(full) - static_cast<double>(empty))
                / (n - due));
  // Enough time to define them.
  auto at = std::time(nullptr) + 15 + due / 1'000;
  proto::Schedule once;
  once.add_at(time_zone{}.format(at));
  define(c, 0, due, once);
  delays all;
  for (auto i = 0; i < due; i += of_a_product)
    add_delays(c, product_of(i), std::min(of_a_product, due - i), at * 1'000,
               all);
  std::printf("%d of them due in the same second\n", due);
  print("accepted", all.accepted);
  print("ended", all.ended);
}

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  try {
    auto options = read_options(
      argc, argv, {{"count", "100000"}, {"rest", "15"}, {"folder", "."}});
    use_disk(std::filesystem::absolute(options["folder"]));
    run(std::atoi(options["count"].c_str()),
        std::chrono::seconds{std::atoi(options["rest"].c_str())});
    return 0;
  } catch (const std::exception& x) {
    std::fprintf(stderr, "triggers: %s\n", x.what());
    return 1;
  }
}
