// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/node_card.hpp"

#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/text/message_text.hpp"

namespace coppice {

proto::NodeCard decode_card(std::string_view x) {
  proto::NodeCard card;
  if (!parse_message(card, x))
    card.Clear();
  return card;
}

void describe(const node_entry& x, std::optional<int64_t> shift_ms,
              proto::Node& out) {
  auto card = decode_card(x.card);
  out.set_name(x.start.node);
  out.set_incarnation(x.start.incarnation);
  out.set_state(to_string(x.state));
  out.set_changed_ms(x.changed_ms);
  out.set_address(card.address());
  out.set_manager(card.manager());
  out.set_worker(card.worker());
  out.set_slots(card.slots());
  out.clear_labels();
  for (auto& label : card.labels())
    if (label.starts_with(tool_label_prefix))
      out.add_tools(label.substr(tool_label_prefix.size()));
    else if (label != runs_members_label)
      out.add_labels(label);
  out.set_host(card.host());
  out.set_pid(card.pid());
  out.set_memory_bytes(card.memory_bytes());
  out.set_version(card.version());
  out.set_tls(card.tls());
  out.set_fleet(card.fleet());
  *out.mutable_service_classes() = card.service_classes();
  out.set_api_url(card.api_url());
  out.set_dashboard_url(card.dashboard_url());
  out.add_notes(x.start.node + (x.state == node_state::left ? " has " : " is ")
                + to_string(x.state)
                + (x.state == node_state::down
                     ? std::string{": "} + describe(x.cause) + "."
                     : "."));
  if (x.regeneration)
    out.set_regeneration(x.regeneration->phase);
  if (!x.hold)
    return;
  out.set_drained_ms(x.hold->since_ms);
  if (x.hold->deadline_ms != 0 && shift_ms)
    out.set_drain_deadline_ms(x.hold->deadline_ms + *shift_ms);
}

bool is_written_off(const node_entry& x, const proto::NodeCard& card,
                    int64_t now_ms) {
  constexpr int64_t hour_ms = 3'600'000;
  return x.state != node_state::healthy && !x.regeneration
         && (!card.fleet().empty() || now_ms - x.changed_ms >= hour_ms);
}

} // namespace coppice
