// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/event_relay.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/trigger_troubles.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace coppice {

proto::NoteCommand repeat_event(const std::string& trigger,
                                const proto::Event& x) {
  proto::NoteCommand out;
  out.set_name(std::string{repeated_event_prefix} + trigger);
  out.set_key(std::to_string(x.number()));
  out.set_text("the nodes of trigger " + trigger + " can start it for event "
               + out.key());
  out.set_data(event_data(x));
  out.set_at_ms(x.at_ms());
  return out;
}

std::string first_number(const proto::Event& x) {
  return x.name().starts_with(repeated_event_prefix)
           ? x.key()
           : std::to_string(x.number());
}

bool has_owner(const table_view& view, const std::string& service) {
  auto row = get_service(view, service);
  return row
         && std::any_of(
           row->places().begin(), row->places().end(), [&](auto& x) {
             if (x.instance() != 0 || x.status() != proto::SERVICE_READY)
               return false;
             auto node = get_list_row(view, x.node());
             return node && node->state == node_state::healthy;
           });
}

uint64_t event_of_firing(std::string_view key) {
  auto mark = key.rfind('!');
  return mark == key.npos
           ? 0
           : leading_number<uint64_t>(key.substr(mark + 1)).value_or(0);
}

uint64_t last_passed_event(const table_view& view, const std::string& trigger,
                           const std::string& except) {
  std::map<std::string, std::pair<size_t, uint64_t>> nodes;
  uint64_t out = 0;
  for (auto& x : get_firings(view, trigger)) {
    auto& [rows, last] = nodes[x.node()];
    last = std::max(last, event_of_firing(x.key()));
    if (++rows >= max_firings && x.node() != except && x.node() != no_node)
      out = std::max(out, last);
  }
  return out;
}

} // namespace coppice
