// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/spec/secret_names.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What a task needs from a worker apart from the user's label rules: to be a
// node, a tool for its environment, and its secrets.

namespace coppice {

/// Returns the labels that a worker must have to run *x*.
std::vector<std::string> capabilities_needed_by(const proto::TaskSpec& x);

/// Returns the labels that a worker needs for the owner and the secrets of a
/// task or service. A member gets only the secrets of *product*.
std::vector<std::string> labels_for(const proto::RunAs& who,
                                    const std::string& product,
                                    const secret_list& secrets);

/// Returns why a task waits if no worker has *label*, and what to do; `nullopt`
/// unless it is a single label of a capability, a tool or a secret.
std::optional<std::string> describe_missing_capability(std::string_view label);

} // namespace coppice
