// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

// The names by which tasks and services ask for secrets.

namespace coppice {

/// Prefix of the label of a node that has a secret; the secret's name follows.
inline constexpr std::string_view secret_label_prefix = "@secret=";

using secret_list = google::protobuf::RepeatedPtrField<std::string>;

/// Returns whether *x* can be the name of a file and of a variable.
bool is_secret_name(std::string_view x);

/// @param environment The other variables of the command.
/// @returns `invalid_argument`; the caller puts the field's name before the
///          message.
result<> check_secrets(
  const secret_list& xs,
  const google::protobuf::Map<std::string, std::string>& environment);

} // namespace coppice
