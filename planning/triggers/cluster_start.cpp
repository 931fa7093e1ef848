// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/cluster_start.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/health/node_card.hpp"
#include "storage/rows/node_list_rows.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace coppice {

namespace {

std::string text_of(const worker_key& x) {
  return x.node + ":" + std::to_string(x.incarnation);
}

std::vector<std::string> healthy_managers(const table_view& view) {
  std::vector<std::string> out;
  for (auto& row : get_list_rows(view))
    if (row.state == node_state::healthy && decode_card(row.card).manager())
      out.push_back(text_of(row.start));
  return out;
}

} // namespace

std::optional<proto::NoteCommand>
note_start(const table_view& view, const worker_key& self, bool settled) {
  auto present = healthy_managers(view);
  auto before = get_present_managers(view);
  auto contains = [](auto& xs, const std::string& x) {
    return std::find(xs.begin(), xs.end(), x) != xs.end();
  };
  if (present == before || !contains(present, text_of(self)))
    return std::nullopt;
  auto goes_on = std::any_of(present.begin(), present.end(),
                             [&](auto& x) { return contains(before, x); });
  // A dead manager stays listed as healthy until its silence is noticed.
  if (goes_on && !settled && !contains(before, text_of(self)))
    return std::nullopt;
  proto::NoteCommand out;
  for (auto& x : present)
    out.add_managers(x);
  if (!goes_on) {
    out.set_text("the cluster has started; node " + self.node + " leads it");
    out.set_name("cluster-start");
    out.set_data(make_event_data({{"name", out.name()}, {"node", self.node}}));
  }
  return out;
}

} // namespace coppice
