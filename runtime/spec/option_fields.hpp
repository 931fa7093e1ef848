// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/spec/option_tables.hpp"

#include <string_view>

// Queries on the table `option_fields`.

namespace coppice {

/// Returns the key that sets the field at *path*; empty if there is none.
std::string_view key_for_field(std::string_view path);

/// Returns the key of the option that names *file*.
/// @pre *file* is one of `files_of(x)`.
const char* key_of_file(const proto::Environment& x,
                        const proto::FileInput& file);

/// Returns whether the option *key* has a value other than its default in *x*.
bool has_option(const proto::TaskSpec& x, std::string_view key);

/// Returns the first option of *x* that is set without any of the options that
/// it requires; null if there is none.
const option_field* find_unmet_requirement(const proto::TaskSpec& x);

/// Clears the fields that do not change the result. Afterwards, two specs are
/// equal if they describe the same work.
void keep_only_result_fields(proto::TaskSpec& x);

/// Rewrites an error of `check_spec` for a definition file, as `KEY: reason`,
/// with keys in place of paths.
/// @param x An error whose message begins with a field path or an option key.
///          Any other error is attributed to `kind`.
error with_option_keys(const error& x);

} // namespace coppice
