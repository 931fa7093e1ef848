// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/support/real_cluster.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace coppice::trial {

/// Longer than any regeneration may take.
inline constexpr auto end_of_regeneration = std::chrono::minutes{4};

/// A cluster for trials of regenerations: three managers that are also workers,
/// and a gateway, each in its own process.
class regeneration_place {
public:
  /// @param service Name of the only service.
  /// @param is_gentle Whether timeouts are so long that a busy machine causes
  ///                  no election and no lost connection.
  /// @param binary The program of managers and workers. It has the service.
  regeneration_place(std::string service, bool is_gentle,
                     const std::string& binary = COPPICE_BINARY);

  /// Starts all nodes, declares the service, and waits until it answers.
  void start();

  /// Requests a regeneration.
  /// @returns what has begun, or why it was refused or is unknown.
  result<std::vector<proto::RegenerationRow>> begin(const std::string& target,
                                                    const std::string& reason);

  /// Returns the regenerations after *number*, in order.
  std::vector<proto::RegenerationRow> since(uint64_t number);

  /// Waits until the regenerations after *number* have ended, and returns them.
  /// @throws std::runtime_error if they do not end.
  std::vector<proto::RegenerationRow> await_ends(uint64_t number);

  /// Waits until the list of nodes contains a new process of *x* instead of
  /// *killed*, which may look healthy for a moment.
  /// @throws std::runtime_error if there is none in time.
  void await_successor(const test::real_node& x, pid_t killed);

  /// Waits until all nodes are healthy, managers vote and the service answers.
  /// @throws std::runtime_error if that takes too long.
  void await_wholeness();

  /// Returns the node that has the service, or null.
  test::real_node* owner();

  uint16_t http() const {
    return http_;
  }

  const std::string& service() const {
    return service_;
  }

  std::vector<std::unique_ptr<test::real_node>>& nodes() {
    return cluster_.nodes;
  }

  test::real_node& gateway() {
    return *gateway_;
  }

private:
  bool is_whole();

  std::string service_;
  test::real_cluster cluster_;
  uint16_t http_ = test::free_port();
  std::unique_ptr<test::real_node> gateway_;
  std::unique_ptr<client> client_;
};

/// Prints how long regenerations and their phases took.
/// @param what What was regenerated.
void print_durations(const std::string& what,
                     const std::vector<proto::RegenerationRow>& rows);

} // namespace coppice::trial
