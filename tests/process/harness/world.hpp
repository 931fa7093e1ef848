// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/harness/trial_options.hpp"
#include "tests/process/support/network.hpp"
#include "tests/process/support/real_cluster.hpp"

#include <spdlog/logger.h>

#include <filesystem>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace coppice::trial {

/// The managers, the workers, and the network between them.
class world {
public:
  explicit world(const trial_options& x);

  void start();

  /// Returns a client that knows all managers, and logs its troubles.
  std::unique_ptr<client> connect();

  /// Returns the file in which tasks record what they do.
  std::filesystem::path journal_file() const {
    return folder.path() / "journal";
  }

  /// Returns the names of all groups.
  std::vector<std::string> groups() const;

  /// Returns whether all managers are connected and vote in all groups, and all
  /// workers are connected.
  bool is_whole(client& c) const;

  /// Returns the log lines of nodes that ended without being killed.
  std::vector<std::string> crashes() const;

  trial_options options;
  test::temp_folder folder;
  /// Logs the actions of the trial in the format of the nodes' logs.
  spdlog::logger diary;
  /// Null without partitions: then all nodes are on loopback.
  std::unique_ptr<test::network> net;
  test::real_cluster cluster;
  std::vector<std::unique_ptr<test::real_node>> workers;
};

/// Returns all nodes that are connected, or once were.
std::vector<proto::Node> nodes_of(client& c);

} // namespace coppice::trial
