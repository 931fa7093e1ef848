// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "bench/support/leader_kills.hpp"

#include "bench/support/workload.hpp"

#include <algorithm>
#include <stdexcept>

namespace coppice::bench {

using namespace coppice::test;

namespace {

/// Returns whether all three managers vote, are connected, and are up to date.
bool are_managers_in_sync(client& c) {
  proto::Request request;
  request.mutable_managers();
  auto reply = ask(c, request);
  auto& xs = reply.managers().managers();
  uint64_t last = 0;
  for (auto& x : xs)
    last = std::max(last, x.match_index());
  return xs.size() == 3 && std::all_of(xs.begin(), xs.end(), [&](auto& x) {
           return x.connected() && x.role() != proto::Manager::LEARNER
                  && x.match_index() + 10 > last;
         });
}

double kill_leader(real_cluster& cluster, client& c) {
  if (!eventually([&] { return are_managers_in_sync(c); }))
    throw std::runtime_error{"the managers do not find each other"};
  auto& dead = cluster.leader();
  auto begin = clock_type::now();
  dead.kill_both();
  submit(c, {noop()});
  auto took = clock_type::now() - begin;
  dead.start();
  return std::chrono::duration<double, std::milli>(took).count();
}

} // namespace

std::vector<double> time_failovers(real_cluster& cluster, int kills) {
  cluster.start();
  auto c = cluster.connect_to_all();
  submit(*c, {noop()});
  std::vector<double> times(static_cast<size_t>(kills));
  std::ranges::generate(times, [&] { return kill_leader(cluster, *c); });
  return times;
}

} // namespace coppice::bench
