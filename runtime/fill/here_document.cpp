// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/here_document.hpp"

#include <algorithm>

namespace coppice {

here_document::here_document(std::string_view word, bool strips_tabs,
                             bool is_nested)
  : delimiter(word),
    is_literal(
      std::erase_if(delimiter,
                    [](char c) { return c == '\'' || c == '"' || c == '\\'; })
      > 0),
    strips_tabs(strips_tabs),
    is_nested(is_nested) {
  // nop
}

std::optional<here_document::end_line>
here_document::find_end(std::string_view text) const {
  for (size_t at = 0; at < text.size(); ++at) {
    auto begin = at;
    auto is_joined = false;
    std::string line;
    for (; at < text.size() && text[at] != '\n'; ++at) {
      if (!is_literal && text[at] == '\\' && at + 1 < text.size()) {
        if (text[++at] == '\n') {
          is_joined = true;
          continue;
        }
        line += '\\';
      }
      if (!strips_tabs || !line.empty() || text[at] != '\t')
        line += text[at];
    }
    // For bash, a line such as `EOF)` ends a nested document and the `$(`.
    if (line == delimiter
        || (is_nested && line.starts_with(delimiter)
            && line.find(')') != line.npos))
      return end_line{begin, std::min(at + 1, text.size()),
                      line == delimiter && !is_joined};
  }
  return std::nullopt;
}

} // namespace coppice
