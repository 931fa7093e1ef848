// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/node_entry.hpp"

#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice {

/// Builds what `coppice inspect` shows of an actor. It must get no secrets, and
/// so no specs, payloads or output.
class state_report {
public:
  static constexpr size_t max_items = 20;

  /// Adds a line, which is cut if it is long.
  void line(std::string_view text);

  /// Adds the number of *xs*, and a line for each of the first `max_items`.
  /// @param describe Returns the line for an item.
  template <class Range, class F>
  void list(const std::string& title, const Range& xs, F describe) {
    auto size = static_cast<size_t>(std::size(xs));
    line(title + ": " + std::to_string(size));
    size_t shown = 0;
    for (auto& x : xs) {
      if (shown++ == max_items)
        return line("  and " + std::to_string(size - max_items) + " more");
      line("  " + std::string{describe(x)});
    }
  }

  /// Adds a list of nodes, those that are not healthy first.
  void nodes(std::vector<node_entry> rows);

  const std::string& text() const {
    return text_;
  }

private:
  std::string text_;
};

} // namespace coppice
