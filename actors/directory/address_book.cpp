// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/directory/address_book.hpp"

#include "config/node/node_config.hpp"
#include "config/node/values.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/stable_hash.hpp"
#include "storage/rows/cluster_identity.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <set>

namespace coppice {

namespace {

constexpr std::chrono::milliseconds address_interval_per_node{1};

/// Returns whether other machines can use an address or a URL.
bool is_routable(const std::string& x) {
  auto at = parse_host_port(x.substr(x.rfind('/') + 1));
  return at && !is_loopback(at.value());
}

} // namespace

void address_book::read(const table_view& view, uint64_t index,
                        time_point now) {
  std::set<std::string> removed;
  for (auto& x : get_managers(view))
    if (x.removed())
      removed.insert(x.name());
  managers_.clear();
  gateways_.clear();
  std::vector<entry> absent;
  auto rows = get_list_rows(view);
  for (auto& row : rows) {
    auto card = decode_card(row.card);
    auto& node = row.start.node;
    if (card.manager() && !removed.contains(node))
      managers_.push_back({node, card.host(), card.address()});
    // Clients send their tokens there.
    if (card.api_url().starts_with("https://"))
      (row.state == node_state::healthy ? gateways_ : absent)
        .push_back({node, card.host(), card.api_url()});
  }
  gateways_.insert(gateways_.end(), absent.begin(), absent.end());
  // Few clients can use a loopback address, so it must not crowd others out.
  std::stable_partition(gateways_.begin(), gateways_.end(),
                        [](auto& x) { return is_routable(x.address); });
  gateways_.resize(std::min(gateways_.size(), max_gateways));
  std::ranges::sort(gateways_, {}, &entry::node);
  head_.set_cluster_id(get_cluster_identity(view).id);
  head_.set_lineage(lineage_of(view));
  head_.set_index(index);
  auto text = std::to_string(head_.lineage());
  for (auto* xs : {&managers_, &gateways_})
    for (auto& x : *xs)
      text += ' ' + x.host + ' ' + x.address;
  head_.set_digest(stable_hash(text));
  due_ = now + address_interval_per_node * std::ssize(rows);
}

std::optional<proto::ClusterAddresses>
address_book::update_for(const proto::KnownAddresses& known,
                         const std::string& manager) const {
  if (known.digest() == head_.digest() || head_.cluster_id() == 0
      || std::ranges::count(managers_, manager, &entry::node) == 0)
    return std::nullopt;
  auto is_usable = [&](const entry& x) {
    return x.host == known.host() || is_routable(x.address);
  };
  auto out = head_;
  for (auto& x : managers_)
    if (is_usable(x))
      out.add_managers(x.address);
  for (auto& x : gateways_)
    if (is_usable(x))
      out.add_urls(x.address);
  return out;
}

} // namespace coppice
