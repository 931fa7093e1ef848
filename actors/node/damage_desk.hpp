// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/manager_chunks.hpp"
#include "proto/api.pb.h"
#include "runtime/health/disk_watch.hpp"
#include "runtime/health/node_troubles.hpp"
#include "storage/check/scrubber.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

namespace coppice {

/// A manager's side of the `damage_permit` protocol, used by its
/// REGENERATION_AGENT. Reports damaged replicas, verifies the groups on
/// request, and has the replicas replaced once the cluster permits that.
class damage_desk {
public:
  /// @param dir The data folder.
  damage_desk(std::filesystem::path dir, std::shared_ptr<const disk_watch> disk,
              std::shared_ptr<scrubber> checks,
              std::shared_ptr<node_troubles> troubles,
              manager_chunks_ptr chunks = nullptr);

  /// Returns whether anything has changed since the last `fill`.
  bool has_news() const;

  /// Adds the damage and the progress of the checks to a report.
  void fill(proto::VitalsRequest& out, disk_watch::time_point now);

  /// Handles the reply to a report.
  /// @param regeneration The id of the regeneration that the report named.
  void take(const proto::VitalsReply& x, uint64_t regeneration);

  /// Makes the next start replace this manager's replicas, if *regeneration*
  /// has a permit for that.
  result<> prepare_restart(uint64_t regeneration) const;

private:
  std::filesystem::path dir_;

  std::shared_ptr<const disk_watch> disk_;

  std::shared_ptr<scrubber> scrubber_;

  std::shared_ptr<node_troubles> troubles_;

  manager_chunks_ptr chunks_;

  /// The regeneration with a permit; 0 if none.
  uint64_t permit_ = 0;

  // The values in the last report.

  std::string node_;

  std::string damage_;

  /// The value of `scrubber::checked` in the last report.
  uint64_t checked_ = 0;
};

} // namespace coppice
