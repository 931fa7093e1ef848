// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/index_ranges.hpp"

#include "config/node/values.hpp"

#include <algorithm>
#include <optional>

namespace coppice {

namespace {

struct index_range {
  uint64_t first = 0;
  uint64_t last = 0;
  uint64_t step = 1;
};

std::optional<index_range> parse_index_range(std::string_view text) {
  constexpr count_range indexes{0, UINT32_MAX};
  auto colon = text.find(':');
  auto ends = text.substr(0, colon);
  auto dash = ends.find('-');
  auto first = parse_count(ends.substr(0, dash), indexes);
  auto last
    = dash == ends.npos ? first : parse_count(ends.substr(dash + 1), indexes);
  auto step = parse_count(colon == text.npos ? "1" : text.substr(colon + 1),
                          {1, UINT32_MAX});
  if (!first || !last || !step || last.value() < first.value()
      || (colon != text.npos && dash == ends.npos))
    return std::nullopt;
  return index_range{first.value(), last.value(), step.value()};
}

} // namespace

result<std::vector<uint32_t>> parse_index_ranges(std::string_view text,
                                                 size_t limit) {
  std::vector<uint32_t> out;
  for (size_t at = 0, end = 0; end != text.npos; at = end + 1) {
    end = text.find(',', at);
    auto x = parse_index_range(text.substr(at, end - at));
    if (!x)
      return refuse_value(text, "is not a list of ranges such as 1-100:2,200");
    if (out.size() + (x->last - x->first) / x->step >= limit)
      return refuse_value(text, "has more than " + std::to_string(limit)
                                  + " numbers");
    for (auto i = x->first; i <= x->last; i += x->step)
      out.push_back(static_cast<uint32_t>(i));
  }
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::string format_index_ranges(const std::vector<uint32_t>& xs) {
  std::string out;
  for (size_t first = 0, last = 0; first < xs.size(); first = ++last) {
    while (last + 1 < xs.size() && xs[last + 1] == xs[last] + 1)
      ++last;
    out += (first == 0 ? "" : ",") + std::to_string(xs[first]);
    if (last > first)
      out += '-' + std::to_string(xs[last]);
  }
  return out;
}

} // namespace coppice
