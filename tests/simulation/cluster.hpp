// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/files/file_line.hpp"
#include "actors/messages.hpp"
#include "tests/simulation/actor_system.hpp"
#include "tests/simulation/machine.hpp"

#include <caf/actor_system.hpp>

#include <deque>

namespace coppice::sim {

/// Three managers, two workers, and a client. The seed chooses their
/// timeouts, and one to eight shards.
class cluster {
public:
  static constexpr size_t manager_count = 3;

  /// Starts all nodes below *folder*, and waits until they have registered.
  explicit cluster(std::filesystem::path folder);

  /// Sends a request through a CLUSTER_LINK, and waits for the reply.
  proto::Reply ask(const proto::Request& x);

  /// Repeats a request while its outcome is unknown, or no leader answers.
  proto::Reply insist(const proto::Request& x);

  /// Returns a task with its attempts, followed by all its pieces and jobs.
  std::vector<proto::Task> tasks_of(const user_record& user);

  /// Uploads a file, and returns it as an input.
  proto::FileInput upload(const std::string& name, const std::string& text);

  file_access files() const {
    return files_.access();
  }

  const std::filesystem::path& folder() const {
    return folder_;
  }

  machine& any_manager() {
    return machines[below(manager_count)];
  }

  machine& any_worker() {
    return machines[manager_count + below(machines.size() - manager_count)];
  }

  uint32_t shards = 1;
  network net;
  ledger book;

  /// The managers come first.
  std::deque<machine> machines;

private:
  api_actor connect();

  std::filesystem::path folder_;
  system_config config_{{}};
  caf::actor_system sys_{config_};
  network_port port_{net, sys_, 0};
  api_actor link_ = connect();
  file_line files_{sys_, link_, {}};
};

/// Returns whether the same request may succeed later, or may have succeeded.
bool is_transient(const proto::Error& x);

} // namespace coppice::sim
