// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Checks that run before a JSON parser, in linear time. They accept protobuf's
// dialect (single quotes, bare keys), and leave syntax errors to the parser.

namespace coppice {

/// Maximum levels of lists and objects.
inline constexpr size_t max_json_depth = 100;

/// Maximum number of objects in a message. Two bytes of JSON become hundreds in
/// memory.
inline constexpr size_t max_json_objects = 250'000;

/// A string in a field of the type `Duration` or `Timestamp`.
struct json_time {
  /// Points into the JSON, quotes included.
  std::string_view token;
  std::string text;
  bool is_date = false;
};

/// Refuses JSON that is deeper than `max_json_depth`: protobuf's parser needs
/// quadratic time for nested lists, and Boost's overflows the stack.
result<> check_json_depth(std::string_view json);

/// Like `check_json_depth`, but also refuses what protobuf would silently
/// change in a message of *type*: null in a list or map, a list in a list, and
/// a list that is given twice. `Struct`, `ListValue` and `Value` may hold any
/// JSON.
/// @returns The durations and dates in *json*, in order.
result<std::vector<json_time>>
check_json_shape(std::string_view json,
                 const google::protobuf::Descriptor& type);

} // namespace coppice
