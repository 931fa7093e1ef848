// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The list of managers that a node keeps beside its credential. It outlasts the
// data folder, so a manager that has lost its data still finds its cluster.

#pragma once

#include "config/node/node_config.hpp"
#include "proto/command.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

using manager_list = std::vector<node_config::manager_address>;

/// Returns the managers that have an address and are not removed.
manager_list list_of_managers(
  const google::protobuf::RepeatedPtrField<proto::ManagerRow>& xs);

result<manager_list> read_managers(const std::filesystem::path& file);

/// Replaces *file* durably, unless it has this list already.
result<> save_managers(const std::filesystem::path& file,
                       const manager_list& xs);

/// For `cluster.managers = auto`: puts the saved list into *x*.
result<> load_saved_managers(node_config& x);

} // namespace coppice
