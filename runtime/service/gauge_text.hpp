// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <map>
#include <string>
#include <string_view>

// Reads the numbers that programs report in Prometheus' text format.

namespace coppice {

/// A metric, and labels that its series must have.
struct metric_selector {
  std::string name;
  std::map<std::string, std::string> labels{};
};

/// Parses `NAME` or `NAME{LABEL="VALUE",...}`.
/// @returns `invalid_argument` with the reason.
result<metric_selector> parse_metric(std::string_view text);

/// Returns the sum of the series in *page* that *x* selects. Skips lines that
/// are malformed, and values that are not finite.
/// @returns `not_found` with a clause such as "has no metric x".
result<double> read_gauge(std::string_view page, const metric_selector& x);

} // namespace coppice
