// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/client.pb.h"
#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Loads the client profile that is saved next to a credential file. Returns an
/// empty profile if there is none.
result<proto::ClientProfile>
load_profile(const std::filesystem::path& credential);

result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x);

} // namespace coppice
