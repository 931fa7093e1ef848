// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <google/protobuf/message.h>

#include <string>
#include <string_view>

namespace coppice {

/// Renders *x* as protobuf JSON on one line, with names in lowerCamelCase and
/// without fields that have their default value.
std::string to_json(const google::protobuf::Message& x);

/// Parses *x* from protobuf JSON in UTF-8, strictly: unknown fields are
/// refused. Durations may also be written as for `parse_duration`.
/// @returns `invalid_argument` with a reason of one line; it may quote *text*,
///          control characters included.
result<> from_json(std::string_view text, google::protobuf::Message& x);

} // namespace coppice
