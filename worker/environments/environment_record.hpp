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

/// Returns the record of the environment in *folder*. The record is empty if an
/// earlier version of Coppice built the environment.
proto::EnvironmentRecord
read_environment_record(const std::filesystem::path& folder);

/// Adds the identity of the environment's Python to *x*, and stores the record
/// durably.
result<> write_environment_record(const std::filesystem::path& folder,
                                  proto::EnvironmentRecord x);

/// Returns false if the environment of a setup must be built again: its Python
/// has changed, or it has Python or conda, but no record.
bool is_setup_current(const std::filesystem::path& folder);

/// Returns what activating an environment changes, from the outputs of `env -0`
/// before and after.
/// @param temporary Values that contain this path are left out.
proto::Activation activation_between(std::string_view before,
                                     std::string_view after,
                                     const std::string& temporary);

/// Returns whether no file has been deleted from a setup or an image.
bool is_environment_whole(const std::filesystem::path& folder);

} // namespace coppice
