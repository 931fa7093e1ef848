// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/part_rates.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace coppice {

namespace {

/// Deeper than any node: limits what a peer can make us do.
constexpr int max_tree_depth = 16;

std::string render_wait(const proto::TreePart& x) {
  if (!x.has_answer_us())
    return "-";
  return fmt::format("{:.1f}ms", static_cast<double>(x.answer_us()) / 1'000);
}

struct tree_renderer {
  unix_ms now;
  std::vector<std::vector<std::string>> rows{};
  std::string notes{};

  /// @param path Name of the part and those above it, because names repeat.
  void add(const proto::TreePart& x, const std::string& name,
           const std::string& path) {
    rows.push_back({name, part_state(x.state()), std::to_string(x.restarts()),
                    render_wait(x),
                    x.since_ms() > 0 ? render_age(x.since_ms(), now) : "-",
                    printable(x.work())});
    if (!x.last_end().empty())
      notes += path + " ended last: " + printable(x.last_end()) + "\n";
  }

  /// @param indent Prefix for the names of the parts.
  /// @param above The path of *x*, with a slash; empty for the node.
  void add_parts(const proto::TreePart& x, const std::string& indent,
                 const std::string& above, int depth) {
    if (depth == max_tree_depth)
      return;
    for (auto i = 0; i < x.parts_size(); ++i) {
      auto& part = x.parts(i);
      auto is_last = i + 1 == x.parts_size();
      auto own = printable(part.name());
      add(part, indent + (is_last ? "`- " : "|- ") + own, above + own);
      add_parts(part, indent + (is_last ? "   " : "|  "), above + own + '/',
                depth + 1);
    }
  }
};

} // namespace

std::string render_tree(const proto::TreeReply& x, unix_ms now) {
  tree_renderer out{now};
  out.add(x.root(), printable(x.node()), "the node");
  out.add_parts(x.root(), "", "", 0);
  return render_table(
           {"PART", "STATE", "RESTARTS", "ANSWERS IN", "SINCE", "WORK"},
           out.rows)
         + out.notes;
}

} // namespace coppice
