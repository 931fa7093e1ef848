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

/// Fetches a service. If that fails, prints the reason and sets *code*.
std::optional<proto::ServiceRow>
fetch_service(context& ctx, const std::string& name, exit_code& code);

/// Applies the specs. Continues after a refusal, so that repeating the command
/// repairs as much as possible.
exit_code apply_services(context& ctx,
                         const std::vector<proto::ServiceSpec>& xs, bool waits);

/// Sends one change for a service, and with *waits* follows it to its end.
/// @param verb remove, move, kill, stop, start, restart or rollback.
exit_code change_service(context& ctx, const std::string& verb,
                         const std::string& name, bool waits);

} // namespace coppice
