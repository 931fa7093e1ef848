// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/metrics_page.hpp"

#include "runtime/text/printable.hpp"

#include <fmt/core.h>

namespace coppice::api {

std::string metric_label(std::string_view name, std::string_view value) {
  auto out = std::string{name} + "=\"";
  // Prometheus refuses the whole page for one value that is not UTF-8.
  for (auto c : printable(value)) {
    if (c == '"' || c == '\\')
      out += '\\';
    out += c;
  }
  return out + '"';
}

std::string metric_number(double x) {
  return fmt::format("{:.13g}", x);
}

void metrics_page::family(const char* name, const char* type,
                          const char* help) {
  name_ = name;
  text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
}

void metrics_page::add(const std::string& labels, const std::string& value,
                       const char* suffix) {
  text_ += name_ + suffix;
  if (!labels.empty())
    text_ += '{' + labels + '}';
  text_ += ' ' + value + '\n';
}

void metrics_page::single(const char* name, const char* type, const char* help,
                          const std::string& value) {
  family(name, type, help);
  add({}, value);
}

} // namespace coppice::api
