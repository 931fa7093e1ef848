// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/client.pb.h"
#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Returns the profile that belongs to a credential; empty if it has none.
result<proto::ClientProfile>
load_profile(const std::filesystem::path& credential);

result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x);

} // namespace coppice
