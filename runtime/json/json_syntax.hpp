// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string_view>

namespace coppice {

/// Returns *x* without the white space of JSON at both ends.
std::string_view trim_json(std::string_view x);

/// Returns whether *x* is exactly one JSON value, by the grammar of RFC 8259.
/// Takes linear time and does not recurse.
bool is_json_value(std::string_view x);

} // namespace coppice
