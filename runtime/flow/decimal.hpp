// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// A decimal number of arbitrary precision, for exact comparisons.
class decimal {
public:
  /// Parses a number such as `42`, `-0.50`, `+7` or `1e3`.
  static std::optional<decimal> parse(std::string_view text);

  std::strong_ordering operator<=>(const decimal& other) const;

  bool operator==(const decimal&) const = default;

private:
  /// -1, 0 or 1.
  int sign_ = 0;

  /// The number is 0.DIGITS times ten to this power.
  int64_t exponent_ = 0;

  /// The significant digits, without leading or trailing zeros.
  std::string digits_;
};

} // namespace coppice
