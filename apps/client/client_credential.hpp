// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client_link.hpp"
#include "tls/credential.hpp"

#include <filesystem>

namespace coppice {

/// Loads a credential, and checks that a client can use it today.
result<tls::credential>
load_client_credential(const std::filesystem::path& file);

/// Asks the cluster to renew *own*, and saves the new credential in *file*.
/// @returns `unreachable` if the next command should simply try again.
result<tls::credential>
renew_client_credential(client_link& link, const tls::credential& own,
                        const std::filesystem::path& file);

} // namespace coppice
