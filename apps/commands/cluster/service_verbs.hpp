// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "proto/service.pb.h"

#include <optional>
#include <string>
#include <vector>

// The subcommands of `coppice service` that are implemented in separate files.

namespace coppice {

/// Fetches a service. If that fails, prints the reason.
cli_result<proto::ServiceRow> fetch_service(context& ctx,
                                            const std::string& name);

/// Applies the specs. Continues after a refusal, so that repeating the command
/// repairs as much as possible.
exit_code apply_services(context& ctx,
                         const std::vector<proto::ServiceSpec>& xs, bool waits);

struct service_order {
  /// remove, move, kill, stop, start, restart or rollback.
  std::string verb;
  std::string name;
  /// Whether to follow the change to its end.
  bool waits = false;
  /// See ServiceRequest.
  bool afresh = false;
};

/// Sends one change for a service.
exit_code change_service(context& ctx, const service_order& order);

} // namespace coppice
