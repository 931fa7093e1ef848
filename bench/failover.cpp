// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Measures how long writes are unavailable when a leader is killed: three
// managers on this machine, a client that submits tasks one after another, and
// SIGKILL for the leader, many times over. The time runs from the signal to the
// first answer to a request sent after it.
//
//   failover [KILLS] [ELECTION_TIMEOUT]    default 50 500ms

#include "bench/support/leader_kills.hpp"

#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

int run(int kills, const std::string& timeout) {
  real_cluster cluster{
    std::map<std::string, std::string>{{"raft.election_timeout", timeout}}};
  auto times = bench::time_failovers(cluster, kills);
  std::sort(times.begin(), times.end());
  auto at = [&](double p) {
    return times[static_cast<size_t>(p
                                     * static_cast<double>(times.size() - 1))];
  };
  std::printf("election timeout %s, %d leaders killed: until the next answer "
              "min %.0f ms, median %.0f ms, p90 %.0f ms, max %.0f ms\n",
              timeout.c_str(), kills, at(0), at(0.5), at(0.9), at(1));
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  try {
    return run(argc > 1 ? std::max(1, std::atoi(argv[1])) : 50,
               argc > 2 ? argv[2] : "500ms");
  } catch (const std::exception& x) {
    std::fprintf(stderr, "failover: %s\n", x.what());
    return 1;
  }
}
