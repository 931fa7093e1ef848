// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/attempt_ref.hpp"
#include "storage/old_formats.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <set>

namespace coppice::state_machine {

namespace {

/// Larger than any node's description of itself.
constexpr size_t max_register_bytes = size_t{256} << 10;

/// Room for each lease that it adopts.
constexpr size_t max_adopted_bytes = 32;

bool is_sane(const proto::RegisterCommand& x) {
  auto most = max_register_bytes
              + max_adopted_bytes * static_cast<size_t>(x.adopted_size())
              + x.offers().ByteSizeLong();
  return !x.node().empty() && x.node().size() <= max_node_bytes
         && x.incarnation() != 0 && x.ByteSizeLong() <= most
         && std::all_of(x.kinds().begin(), x.kinds().end(), [](auto& kind) {
              return !kind.name().empty()
                     && kind.name().size() <= max_kind_bytes;
            });
}

std::set<attempt_key> adopted_by(context ctx, const proto::RegisterCommand& x) {
  std::set<attempt_key> out;
  if (get_format(ctx.view) >= adoption_format)
    for (auto& item : x.adopted())
      out.insert(to_attempt_key(item.id(), item.attempt()));
  return out;
}

/// Moves the leases of older incarnations that a new one adopts. It proves that
/// the others are dead.
void take_over(context ctx, const proto::NodeRow& node,
               const proto::RegisterCommand& command,
               proto::RegisterOutcome& outcome) {
  auto adopted = adopted_by(ctx, command);
  proto::FinishCommand::Item item;
  item.set_outcome(proto::FAILED);
  item.set_reason(proto::NODE_GONE);
  item.mutable_error()->set_code("node_gone");
  item.mutable_error()->set_message("node '" + node.name()
                                    + "' has started again");
  item.set_started(true);
  for (auto& x : get_live(ctx.view, node.number())) {
    auto row = load_task(ctx, x.id);
    if (!row || row->state() != proto::LEASED)
      continue;
    if (adopted.contains({x.id, x.attempt})) {
      row->set_incarnation(command.incarnation());
      store_task(ctx, x.id, *row);
      continue;
    }
    set_id(*outcome.add_released(), x.id);
    end_attempt(ctx, x.id, *row, item, node.name(), *outcome.add_fates());
  }
}

/// Writes a kind, unless it is already known in the same form: each node
/// repeats it whenever it reconnects.
void add_kind(context ctx, const proto::KindInfo& x) {
  auto known = get_kind(ctx.view, x.name());
  if (!known || known->SerializeAsString() != x.SerializeAsString())
    put_kind(ctx.view, x);
}

void describe_node(const proto::RegisterCommand& command,
                   proto::NodeRow& node) {
  node.set_incarnation(command.incarnation());
  *node.mutable_labels() = command.labels();
  node.set_slots(command.slots());
  node.clear_kinds();
  for (auto& kind : command.kinds())
    node.add_kinds(kind.name());
  node.set_host(command.host());
  node.set_pid(command.pid());
}

} // namespace

void apply_register(context ctx, const proto::RegisterCommand& command,
                    proto::RegisterOutcome& outcome) {
  if (!is_sane(command))
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     "the node violates a limit on name, incarnation or kinds");
  proto::NodeRow node;
  node.set_name(command.node());
  if (auto known = find_node(ctx.view, command.node())) {
    if (command.incarnation() < known->incarnation)
      return set_error(*outcome.mutable_error(), ec::conflict,
                       "a newer incarnation of node '" + command.node()
                         + "' is registered: "
                         + std::to_string(known->incarnation) + ", not "
                         + std::to_string(command.incarnation()));
    node = get_node(ctx.view, known->number).value_or(std::move(node));
  }
  if (node.incarnation() < command.incarnation()) {
    take_over(ctx, node, command, outcome);
    node.set_registered_ms(ctx.date_ms);
  }
  describe_node(command, node);
  put_node(ctx.view, std::move(node));
  for (auto& kind : command.kinds())
    add_kind(ctx, kind);
  if (command.has_offers())
    apply_lease(ctx, command.offers(), *outcome.mutable_offers());
}

} // namespace coppice::state_machine
