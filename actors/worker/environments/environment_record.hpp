// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What a worker remembers of each environment that it has built.

#include "proto/environment.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <string>
#include <string_view>

namespace coppice {

/// Returns the record of the environment in *folder*. It is empty if an earlier
/// version has built that.
proto::EnvironmentRecord
read_environment_record(const std::filesystem::path& folder);

/// Adds the interpreter to *x*, and stores it durably.
result<> write_environment_record(const std::filesystem::path& folder,
                                  proto::EnvironmentRecord x);

/// Returns false if the environment of a setup must be built again: its Python
/// has changed, or it has Python or conda, but no record.
bool is_setup_current(const std::filesystem::path& folder);

/// Compares two outputs of `env -0`.
/// @param temporary Values that contain this path are left out.
proto::Activation activation_between(std::string_view before,
                                     std::string_view after,
                                     const std::string& temporary);

} // namespace coppice
