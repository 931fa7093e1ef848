// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/fill/placeholders.hpp"
#include "runtime/json/encoding.hpp"

#include <string_view>
#include <vector>

namespace coppice {

/// Returns the syntactic context of each part of a request body, which decides
/// how a value is escaped there. It does not depend on the values.
std::vector<destination>
destinations_in_body(const std::vector<text_part>& parts);

/// Returns the Content-Type for a body whose values are filled in.
const char* content_type_of_body(std::string_view body);

} // namespace coppice
