// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// A `<<WORD` in the script of a shell.
struct here_document {
  /// The line that ends a document, as offsets in the text.
  struct end_line {
    size_t begin;
    size_t end;
    /// Not only bash ends the document there.
    bool is_certain;
  };

  /// @param word The delimiter as it is written.
  here_document(std::string_view word, bool strips_tabs, bool is_nested);

  /// Finds the end of a document whose first line begins *text*.
  std::optional<end_line> find_end(std::string_view text) const;

  std::string delimiter;

  /// The shell expands nothing in it.
  bool is_literal;

  /// It is written `<<-WORD`.
  bool strips_tabs;

  /// It is inside `$(...)`.
  bool is_nested;
};

} // namespace coppice
