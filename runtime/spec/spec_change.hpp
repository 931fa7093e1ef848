// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What a `SpecChange` does to a spec.

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns whether a change names the option *key*.
bool changes_option(const proto::SpecChange& x, std::string_view key);

/// Returns whether a change of the option *key* affects a running attempt.
bool applies_at_once(std::string_view key);

/// Returns whether the option *key* may be a part of a `ReuseKey`.
bool changes_reuse_key(std::string_view key);

/// Returns the key that a `SpecChange` uses for an option of `coppice run`.
std::string_view change_key_of(std::string_view key);

/// Checks that the options can be changed in tasks like *spec*, and that no
/// other option has a value. The values are left to `check_spec`.
/// @returns `invalid_argument`
result<> check_change(const proto::SpecChange& x, const proto::TaskSpec& spec);

/// Replaces the options. Variables and inputs replace only those with the same
/// name or path.
/// @pre `check_change` accepts *x*.
void apply_change(const proto::SpecChange& x, proto::TaskSpec& spec);

/// Returns the change with the placeholders filled in for a piece of *job*.
proto::SpecChange change_for_piece(proto::SpecChange x,
                                   const proto::TaskSpec& job, uint32_t piece);

/// Returns the options of *x* whose values differ between the two specs.
std::vector<std::string> changed_options(const proto::SpecChange& x,
                                         const proto::TaskSpec& before,
                                         const proto::TaskSpec& after);

/// Returns the value of an option as users write it, or "unset".
std::string describe_option(std::string_view key, const proto::TaskSpec& x);

/// Describes those options on one line: "timeout 1h -> 2h, output a -> b".
std::string describe_change(const proto::SpecChange& x,
                            const proto::TaskSpec& before,
                            const proto::TaskSpec& after);

/// Returns whether *text*, a result of `describe_change`, mentions *key*.
bool describes_option(const std::string& text, const std::string& key);

/// Reads a change from a spec in JSON that has only the fields to change.
result<proto::SpecChange> read_change(std::string_view json);

} // namespace coppice
