// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "bench/support/usage.hpp"
#include "tests/process/support/real_cluster.hpp"

#include <memory>
#include <string>
#include <vector>

namespace coppice::bench {

/// The layout of a cluster.
struct shape {
  size_t managers = 1;
  uint32_t shards = 1;
  bool has_tls = false;
  /// Makes the only manager a gateway, unless it is 0.
  uint16_t http_port = 0;
  std::string binary = COPPICE_BINARY;
};

/// Returns a product for each shard.
std::vector<std::string> spread_products(uint32_t shards);

/// Parses "1", "3", or "3x2": managers, and shards if there are several. "1t"
/// and "3t" have TLS, also for the client.
/// @throws std::runtime_error for anything else.
/// @relates shape
shape parse_shape(const std::string& x);

/// Renders *x* in the format of `parse_shape`.
/// @relates shape
std::string to_string(const shape& x);

/// One or several dedicated managers and one worker: real processes that
/// communicate over loopback.
class bench_cluster {
public:
  /// Starts the cluster and waits until the leads of all groups are stable.
  explicit bench_cluster(const shape& x);

  bench_cluster(const bench_cluster&) = delete;

  bench_cluster& operator=(const bench_cluster&) = delete;

  ~bench_cluster();

  /// Returns a client that asks the leader of the first shard first.
  client& c() {
    return *client_;
  }

  test::real_node& leader() {
    return managers_.leader("shard-0");
  }

  const std::vector<std::unique_ptr<test::real_node>>& managers() const {
    return managers_.nodes;
  }

  /// Returns one product for each shard.
  const std::vector<std::string>& products() const {
    return products_;
  }

  const std::filesystem::path& folder() const {
    return managers_.folder.path();
  }

  /// Returns the total work of all managers.
  work_done work() const;

  /// Kills all managers at once and restarts them.
  /// @returns Seconds until the next submit is answered.
  double restart_managers();

private:
  /// Returns whether all managers vote in all groups, and no lead is about to
  /// be handed over.
  bool at_rest(client& c) const;

  void connect_to_leader();

  void make_credentials();

  shape shape_;

  std::vector<std::string> products_;

  test::real_cluster managers_;

  std::unique_ptr<test::real_node> worker_;

  std::unique_ptr<client> client_;
};

} // namespace coppice::bench
