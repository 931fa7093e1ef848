// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/work_offers.hpp"

#include "runtime/share/holdings.hpp"
#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

/// Maximum number of rows that one query reads.
constexpr size_t max_offer_rows = 2'000;

bool has_labels_for(const proto::Hello& x, const proto::ClassRow& needs) {
  std::vector<std::string> labels{x.labels().begin(), x.labels().end()};
  labels.insert(labels.end(), x.abilities().begin(), x.abilities().end());
  labels.push_back(std::string{node_label_prefix} + x.node());
  return std::ranges::all_of(
    unpack_class_labels({needs.labels().begin(), needs.labels().end()}),
    [&](auto& text) {
      auto rule = parse_class_rule(text);
      return rule && labels_match({&rule.value(), 1}, labels);
    });
}

/// Returns the nodes whose unsaved work a task waits for.
std::vector<std::string> awaited_nodes(const table_view& view,
                                       const task_id& id,
                                       const proto::TaskRow& row) {
  auto last = row.state() == proto::WAITING
                  && row.reason() == proto::NODE_STOPPED && row.due_ms() != 0
                  && row.due_ms() != never_due_ms
                ? get_attempt(view, id, row.attempt())
                : std::nullopt;
  if (!last || !last->has_unsaved_work())
    return {};
  return is_in_gang(row) ? nodes_with_work(view, id, row)
                         : std::vector{last->node()};
}

} // namespace

proto::LeaseCommand
leases_for_offers(const table_view& view, const proto::Hello& x,
                  const limits_by_product& limits, bool is_drained) {
  proto::LeaseCommand out;
  auto node = find_node(view, x.node());
  holdings added;
  uint32_t folders = 0;
  for (auto& offer : x.offers()) {
    auto id = to_attempt_key(offer.id(), offer.attempt()).task;
    auto row = node ? get_task(view, id) : std::nullopt;
    if (!row || (!offer.has_command() && (is_drained || folders == x.slots()))
        || static_cast<size_t>(out.items_size()) == max_offer_rows)
      continue;
    // Registering the node ends such a lease, unless the node still holds it.
    auto is_leased_here
      = row->state() == proto::LEASED && row->node() == node->number;
    auto needs = get_class(view, row->task_class());
    if (!needs || !has_labels_for(x, *needs)
        || (!is_leased_here && !is_usable_offer(view, *row, offer, x.node())))
      continue;
    if (auto caps = limits.find(id.product);
        caps != limits.end() && !is_leased_here) {
      const resources size{std::max(needs->weight(), 1u), needs->ram_mib(),
                           needs->gpus(), needs->milli_gpus()};
      auto held
        = from_room(get_leased(view, id.product).room()) + added[id.product];
      if (exceeded_cap(caps->second, held, size))
        continue;
      added[id.product] += size;
    }
    folders += offer.has_command() ? 0 : 1;
    auto& item = *out.add_items();
    *item.mutable_id() = offer.id();
    item.set_attempt(last_number(*row) + 1);
    item.set_node(x.node());
    item.set_incarnation(x.incarnation());
    item.set_task_class(is_leased_here ? 0 : row->task_class());
    *item.mutable_offer() = offer;
  }
  return out;
}

std::vector<attempt_key> undelivered_for_offers(const table_view& view,
                                                const proto::Hello& x) {
  std::set<attempt_key> held;
  for (auto& ref : x.holds())
    held.insert(to_attempt_key(ref));
  auto node = find_node(view, x.node());
  std::vector<attempt_key> out;
  for (auto& offer : x.offers()) {
    auto id = to_attempt_key(offer.id(), offer.attempt()).task;
    auto row = node ? get_task(view, id) : std::nullopt;
    if (row && row->state() == proto::LEASED && row->node() == node->number
        && row->incarnation() == x.incarnation()
        && !held.contains({id, row->attempt()}))
      out.push_back({id, row->attempt()});
  }
  return out;
}

proto::WakeCommand
end_waits_for(const table_view& view, const std::set<std::string>& nodes,
              int64_t until_ms,
              const std::function<bool(const std::string&)>& is_connected) {
  proto::WakeCommand out;
  out.set_ends_node_wait(true);
  for (auto& x : get_due(view, until_ms, max_offer_rows)) {
    auto awaited = awaited_nodes(
      view, x.id, get_task(view, x.id).value_or(proto::TaskRow{}));
    auto ends_wait = [&](auto& node) {
      return nodes.contains(node)
             && (!is_connected(node)
                 || std::ranges::all_of(awaited, is_connected));
    };
    if (std::ranges::any_of(awaited, ends_wait))
      assign_ref(*out.add_ids(), x.id);
  }
  return out;
}

std::string explain_node_wait(const table_view& view, const proto::Task& x) {
  auto id = parse_task_id(x.id());
  auto row = id ? get_task(view, id.value()) : std::nullopt;
  auto nodes
    = row ? awaited_nodes(view, id.value(), *row) : std::vector<std::string>{};
  if (nodes.size() > 1)
    return "it waits for the nodes of its ranks, which have progress that is "
           "not in the file store yet; draining one that is away ends the wait";
  if (nodes.empty())
    return {};
  return "it waits for node " + nodes[0]
         + ", which has progress that is not in the file store yet; 'coppice "
           "drain "
         + nodes[0] + "' ends the wait";
}

} // namespace coppice
