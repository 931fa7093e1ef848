// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Reads lines typed by users, with history and completion. Only one may exist
/// in a process, because libedit uses global variables.
class line_editor {
public:
  /// Returns the possible completions of the last word of *before*.
  using completer
    = std::function<std::vector<std::string>(const std::string& before)>;

  /// @param history File that keeps the lines; empty: they are not kept.
  line_editor(std::string history, completer complete);

  line_editor(const line_editor&) = delete;

  line_editor& operator=(const line_editor&) = delete;

  /// Returns the next line, an empty one after Ctrl-C, or `nullopt` at the end.
  std::optional<std::string> read(const std::string& prompt);

private:
  void remember(const std::string& line);

  std::string history_;
};

} // namespace coppice
