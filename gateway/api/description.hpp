// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string_view>

namespace coppice::api {

/// Returns the whole API in OpenAPI 3.1, as JSON. The build generates it from
/// gateway/openapi/operations.toml and proto/.
std::string_view description();

} // namespace coppice::api
