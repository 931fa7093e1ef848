// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/flow/flow_plan.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// Checks that each `{{NAME}}` in a flow has a value when it is needed: a
/// parameter, a value of the run, or the outcome of a job that must have ended.
/// @returns The same errors as `plan_flow`.
result<> check_values(const proto::Flow& x, const flow_plan& plan);

/// Looks for date forms that are mistaken, and so stay text. That is worth a
/// warning.
/// @returns `invalid_argument`; the text begins with the key that is wrong.
result<> check_new_values(const proto::Flow& x);

/// Does the same for one text, which is written at *key*.
result<> check_new_text(const std::string& key, std::string_view text);

} // namespace coppice
