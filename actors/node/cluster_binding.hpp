// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"
#include "runtime/health/known_cluster.hpp"

namespace coppice {

/// Remembers in the data folder which cluster a node belongs to. Blocks on the
/// disk.
class cluster_binding {
public:
  struct running_work {
    bool has_services = false;
    bool has_tasks = false;
  };

  /// Reads the id, and completes a `switch_to` of the last incarnation.
  explicit cluster_binding(const node_config& config);

  /// Remembers the id of a cluster that has accepted this node, unless it is 0.
  void confirm(uint64_t id);

  /// Makes the next incarnation belong to another cluster. That one sets the
  /// logs and folders of attempts aside, because the same task ids will come
  /// again. They return if the node's next switch leads back.
  /// @returns Why the worker stays, such as "services"; empty if it must
  /// restart.
  std::string switch_to(uint64_t id, running_work running);

  const known_cluster& id() const {
    return id_;
  }

private:
  const node_config& config_;
  std::filesystem::path file_;
  result<> last_switch_ = ok();
  known_cluster id_ = make_known_cluster();
};

} // namespace coppice
