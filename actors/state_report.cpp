// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/state_report.hpp"

#include "runtime/text/printable.hpp"
#include "runtime/text/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace coppice {

void state_report::line(std::string_view text) {
  constexpr size_t max_line_bytes = 300;
  text_ += printable(clean_utf8(text, max_line_bytes)) + '\n';
}

void state_report::nodes(std::vector<node_entry> rows) {
  std::erase_if(rows, [](auto& x) { return x.state == node_state::forgotten; });
  std::stable_partition(rows.begin(), rows.end(),
                        [](auto& x) { return x.state != node_state::healthy; });
  list("nodes", rows, [](const node_entry& x) {
    return fmt::format("{}: {}, incarnation {}{}{}", x.start.node,
                       to_string(x.state), x.start.incarnation,
                       x.hold ? ", drained" : "",
                       x.regeneration ? ", being regenerated" : "");
  });
}

} // namespace coppice
