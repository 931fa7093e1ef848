// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/progress/result_text.hpp"

#include "runtime/text/utf8.hpp"

namespace coppice {

namespace {

/// The characters that `result-lines` escapes, and their letters.
constexpr std::string_view escaped_in_result = "\n\r\\";
constexpr std::string_view result_escapes = "nr\\";

} // namespace

std::string_view result_fault(std::string_view text) {
  if (text.size() > max_result)
    return result_too_large;
  return is_valid_utf8(text) ? "" : "it is not valid UTF-8";
}

std::string result_protocol_line(std::string_view text) {
  text = text.substr(0, max_result + 1);
  std::string flat = "result ";
  std::string exact = "result-lines ";
  for (auto c : text) {
    flat += c == '\n' || c == '\r' ? ' ' : c;
    if (auto i = escaped_in_result.find(c); i != std::string_view::npos)
      exact += {'\\', result_escapes[i]};
    else
      exact += c;
  }
  auto is_flat
    = text.size() > max_result || text.find_first_of("\r\n") == text.npos;
  return is_flat ? flat : exact;
}

std::optional<std::string> unescape_result(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      out += text[at];
      continue;
    }
    auto i = ++at < text.size() ? result_escapes.find(text[at]) : text.npos;
    if (i == text.npos)
      return std::nullopt;
    out += escaped_in_result[i];
  }
  return out;
}

} // namespace coppice
