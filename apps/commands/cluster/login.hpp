// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <optional>
#include <string>

namespace coppice {

/// Writes the profile of a client that has just joined through *manager*. Only
/// warns if the addresses or the sign-in cannot be fetched from the cluster.
exit_code begin_profile(context& ctx, const host_port& manager,
                        const std::string& product);

/// Updates the profile as `coppice login` does, once a gateway is up.
/// @param with_token Whether the link signs a browser in.
/// @returns The link to the dashboard, which is empty if there is none;
///          `nullopt` after it has printed an error.
std::optional<std::string> sign_in_everywhere(context& ctx, bool with_token);

} // namespace coppice
