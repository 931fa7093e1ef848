// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <filesystem>

// The verbs of `coppice tls` that give this machine a credential.

namespace coppice {

/// Creates the cluster's CA and the credential of its first manager.
/// @param config The node's config file; empty for /etc/coppice/node.conf.
exit_code create_credential(context& ctx, const std::filesystem::path& config);

exit_code create_credential(context& ctx, const node_config& x);

/// Parses the invitation of one node or person.
result<proto::Invitation> read_single_invitation(const std::string& word);

/// Prints why `enrol` has failed, and returns the exit code.
exit_code report_refused_join(context& ctx, const error& why);

/// Redeems an invitation at *manager*, and saves the credential.
/// @param config As for `create_credential`; only used for an invited node.
exit_code join_cluster(context& ctx, const host_port& manager,
                       const proto::Invitation& invitation,
                       const std::filesystem::path& config);

} // namespace coppice
