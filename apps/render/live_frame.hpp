// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace coppice {

/// Draws frames on a terminal, each over the previous one.
class live_frame {
public:
  /// Returns the text that draws *lines* over the previous frame and leaves the
  /// cursor below.
  /// @param lines At most *columns* wide.
  /// @param columns Current width of the terminal, at least 1.
  std::string redraw(const std::vector<std::string>& lines, size_t columns);

private:
  /// Widths of the lines on the terminal.
  std::vector<size_t> drawn_;
};

} // namespace coppice
