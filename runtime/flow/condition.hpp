// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/fill/text_filler.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

// The conditions in `when`, of jobs and triggers alike.

namespace coppice {

enum class comparison { equal, unequal, less, at_most, greater, at_least };

/// One side of a comparison, before values are filled in.
struct operand {
  /// Without the quotes around it.
  std::string text;
  bool is_quoted = false;

  bool operator==(const operand&) const = default;
};

/// A comparison, such as `A == B`.
struct condition {
  operand left;
  comparison how = comparison::equal;
  operand right;

  bool operator==(const condition&) const = default;
};

/// Holds if all comparisons of any one list hold.
using condition_lists = std::vector<std::vector<condition>>;

/// Parses comparisons that are joined by `&&` and `||`, or `and` and `or`. It
/// takes every text with an operator, since stored definitions must still run.
/// @returns `invalid_argument` if there is no comparison in it.
result<condition_lists> parse_condition(std::string_view text);

/// Checks that a new condition means what it seems to mean.
/// @returns `invalid_argument` that says what to write.
result<>
check_condition(std::string_view text,
                const std::function<bool(const std::string&)>& is_parameter
                = nullptr);

/// Returns what is probably a mistake in a condition; empty if nothing is.
std::string condition_warning(std::string_view text);

/// What follows from `<`, `<=`, `>` or `>=` between a number and a text.
enum class mixed_order { is_error, is_false };

/// Returns whether a condition holds. Two numbers are compared as numbers, with
/// all their digits, unless one is in quotes and the question is equality.
/// Values are never read as part of the condition.
/// @returns The error of *with*, or `invalid_argument`.
result<bool> evaluate_condition(std::string_view text, text_filler& with,
                                mixed_order rule = mixed_order::is_error);

} // namespace coppice
