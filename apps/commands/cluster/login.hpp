// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

/// Writes the profile of a client that has just joined through *manager*. Only
/// warns if the addresses or the sign-in cannot be fetched from the cluster.
exit_code begin_profile(context& ctx, const host_port& manager,
                        const std::string& product);

} // namespace coppice
