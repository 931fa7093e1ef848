// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The period and the keys of a usage report, as users write them.

#pragma once

#include "proto/sharing.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

struct usage_query {
  /// Each is a date, or a duration before the present.
  std::optional<std::string> since{};
  std::optional<std::string> until{};
  /// YYYY-MM, "this" or "last".
  std::optional<std::string> month{};
  /// Keys, separated by commas.
  std::string by = "product";
};

/// Returns the keys in `usage_query::by`.
result<std::vector<std::string>> parse_usage_keys(const std::string& text);

/// @returns An error that begins with the name of the wrong field.
result<proto::UsageRequest> to_request(const usage_query& x, int64_t now_ms);

} // namespace coppice
