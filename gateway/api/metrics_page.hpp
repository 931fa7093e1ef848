// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice::api {

/// Maximum number of products, triggers, services and nodes that have series of
/// their own, each.
inline constexpr size_t most_subjects = 1'000;

/// Removes all but the *most* elements with the lowest *rank*. Among equals the
/// first ones stay, so that the same series are there from scrape to scrape.
/// @returns The number of elements that were removed.
template <class T, class Rank>
size_t keep_first(std::vector<T>& xs, size_t most, Rank rank) {
  if (xs.size() <= most)
    return 0;
  std::stable_sort(xs.begin(), xs.end(),
                   [&](const T& x, const T& y) { return rank(x) < rank(y); });
  auto left_out = xs.size() - most;
  xs.erase(xs.begin() + static_cast<ptrdiff_t>(most), xs.end());
  return left_out;
}

/// Returns NAME="VALUE". The value may be any bytes.
std::string metric_label(std::string_view name, std::string_view value);

/// Renders a number that need not be whole.
std::string metric_number(double x);

/// Writes families of metrics in the text format of Prometheus.
class metrics_page {
public:
  /// Begins a family; its samples must follow before the next one.
  void family(const char* name, const char* type, const char* help);

  /// @param labels Results of `metric_label`, separated by commas.
  void add(const std::string& labels, const std::string& value,
           const char* suffix = "");

  /// Writes a family with one sample.
  void single(const char* name, const char* type, const char* help,
              const std::string& value);

  std::string take() {
    return std::move(text_);
  }

private:
  std::string name_;
  std::string text_;
};

} // namespace coppice::api
