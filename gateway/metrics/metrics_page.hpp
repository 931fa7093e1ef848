// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace coppice::api {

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
