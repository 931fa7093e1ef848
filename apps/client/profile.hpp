// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/client.pb.h"
#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Loads the client profile that is saved next to a credential file. Returns an
/// empty profile if there is none.
result<proto::ClientProfile>
load_profile(const std::filesystem::path& credential);

/// @param announced Those of its addresses that the cluster has announced.
result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x,
                      const proto::ClusterAddresses& announced = {});

/// Returns the addresses that the cluster has last announced to the owner of a
/// profile. They have a separate file, because older programs refuse a profile
/// with unknown fields.
proto::ClusterAddresses load_announced(const std::filesystem::path& credential);

/// Returns whether *x* is from the same cluster as *known*, and not older.
bool may_replace(const proto::ClusterAddresses& known,
                 const proto::ClusterAddresses& x);

/// Puts *x* in the place of the addresses that were announced before, if it
/// `may_replace` them. Other addresses, such as tunnels, stay. Does nothing if
/// the profile is missing or read-only, or another process is saving it.
void update_profile(const std::filesystem::path& credential,
                    const proto::ClusterAddresses& x);

} // namespace coppice
