// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/text.hpp"

#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace coppice {

namespace {

struct span {
  uint32_t first;
  uint32_t last;
};

template <size_t N>
bool any_contains(const std::array<span, N>& spans, uint32_t point) {
  return std::any_of(spans.begin(), spans.end(), [point](const span& x) {
    return point >= x.first && point <= x.last;
  });
}

// Characters that take no column of their own on a terminal.
constexpr std::array<span, 7> zero_width{{{0x0300, 0x036F},
                                          {0x0483, 0x0489},
                                          {0x0591, 0x05BD},
                                          {0x200B, 0x200D},
                                          {0x20D0, 0x20FF},
                                          {0xFE00, 0xFE0F},
                                          {0xFE20, 0xFE2F}}};

// Characters that take two columns (East Asian wide, emoji).
constexpr std::array<span, 10> two_columns{{{0x1100, 0x115F},
                                            {0x2E80, 0x303E},
                                            {0x3041, 0xA4CF},
                                            {0xAC00, 0xD7A3},
                                            {0xF900, 0xFAFF},
                                            {0xFE30, 0xFE6F},
                                            {0xFF00, 0xFF60},
                                            {0xFFE0, 0xFFE6},
                                            {0x1F300, 0x1FAFF},
                                            {0x20000, 0x3FFFD}}};

size_t width_of(uint32_t point) {
  if (any_contains(zero_width, point))
    return 0;
  return any_contains(two_columns, point) ? 2 : 1;
}

/// See `fit_tables`.
size_t table_width = 0;

/// Minimum width of a truncated column.
constexpr size_t least_column = 6;

/// Returns the width of a table whose columns have these, with two blanks
/// between them; a column without a width is left out.
size_t total_width(const std::vector<size_t>& widths) {
  size_t total = 0;
  for (auto x : widths)
    total += x == 0 ? 0 : x + 2;
  return total - std::min<size_t>(2, total);
}

/// Leaves out the *spare* columns and then narrows the widest ones until the
/// table fits.
void narrow(std::vector<size_t>& widths,
            const std::vector<std::string>& heading,
            const std::vector<std::string>& spare) {
  if (table_width == 0)
    return;
  for (auto& name : spare) {
    if (total_width(widths) <= table_width)
      return;
    auto at = std::find(heading.begin(), heading.end(), name);
    if (at != heading.end())
      widths[static_cast<size_t>(at - heading.begin())] = 0;
  }
  auto total = total_width(widths);
  while (total > table_width) {
    auto widest = std::max_element(widths.begin(), widths.end());
    if (*widest <= least_column)
      return;
    --*widest;
    --total;
  }
}

} // namespace

std::string quote(std::string_view text) {
  return "'" + clip(printable(text), 60) + "'";
}

size_t display_width(std::string_view text) {
  size_t result = 0;
  while (!text.empty()) {
    auto x = first_utf8(text);
    result += x.size == 0 ? 1 : width_of(x.point);
    text.remove_prefix(std::max<size_t>(x.size, 1));
  }
  return result;
}

std::string clip(std::string_view text, size_t width) {
  if (display_width(text) <= width)
    return std::string{text};
  if (width == 0)
    return {};
  size_t used = 0;
  size_t pos = 0;
  while (pos < text.size()) {
    auto x = first_utf8(text.substr(pos));
    auto columns = x.size == 0 ? 1 : width_of(x.point);
    if (used + columns > width - 1)
      break;
    used += columns;
    pos += std::max<size_t>(x.size, 1);
  }
  return std::string{text.substr(0, pos)} + "…";
}

std::string pad(std::string_view text, size_t width) {
  std::string result{text};
  auto used = display_width(text);
  if (used < width)
    result.append(width - used, ' ');
  return result;
}

std::string wrapped(std::string_view text, size_t columns, size_t indent) {
  const std::string margin(indent, ' ');
  std::string out;
  auto line = margin;
  while (!text.empty()) {
    auto word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    auto is_first = line.size() == margin.size();
    if (!is_first && display_width(line) + 1 + display_width(word) > columns) {
      out += line + "\n";
      line = margin;
      is_first = true;
    }
    line += (is_first ? "" : " ") + std::string{word};
  }
  return out + line + "\n";
}

void fit_tables(size_t columns) {
  table_width = columns;
}

std::string render_table(const std::vector<std::string>& heading,
                         const std::vector<std::vector<std::string>>& rows,
                         const std::vector<std::string>& spare) {
  std::vector<std::vector<std::string>> cells{heading};
  cells.insert(cells.end(), rows.begin(), rows.end());
  std::vector<size_t> widths(heading.size());
  for (auto& row : cells) {
    for (size_t i = 0; i < row.size() && i < widths.size(); ++i) {
      row[i] = printable(row[i]);
      widths[i] = std::max(widths[i], display_width(row[i]));
    }
  }

  auto has_causes = !heading.empty()
                    && (heading.back() == "CAUSE" || heading.back() == "NOTE");
  if (auto total = total_width(widths);
      has_causes && table_width > 0 && total > table_width)
    widths.back()
      -= std::min(total - table_width, widths.back() - heading.back().size());
  narrow(widths, heading, spare);
  std::string result;
  for (auto& row : cells) {
    // A cause ends with its message, so it moves below its row instead of being
    // cut.
    std::string below;
    if (has_causes && row.size() == widths.size()
        && display_width(row.back()) > widths.back())
      below = wrapped(std::exchange(row.back(), ""), table_width, 2);
    std::string line;
    for (size_t i = 0; i < row.size() && i < widths.size(); ++i)
      if (widths[i] > 0)
        line += pad(clip(row[i], widths[i]), widths[i]) + "  ";
    // Trailing blanks would wrap on narrow terminals.
    line.erase(line.find_last_not_of(' ') + 1);
    result += (table_width > 0 ? clip(line, table_width) : line) + "\n" + below;
  }
  return result;
}

} // namespace coppice
