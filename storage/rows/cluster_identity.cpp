// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/cluster_identity.hpp"

#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

using namespace row_codec;

namespace {

constexpr std::string_view open_cluster_key = "cluster_is_open";

} // namespace

cluster_identity get_cluster_identity(const table_view& view) {
  if (auto id = get_number<uint64_t>(view, table::meta, cluster_id_key))
    return {*id, view.get(table::meta, open_cluster_key).has_value()};
  return {0, lineage_of(view) != 0};
}

void put_cluster_id(table_view& view, uint64_t id) {
  auto known = get_cluster_identity(view);
  if (known.id != 0)
    return;
  view.put(table::meta, cluster_id_key, to_bytes(id));
  if (known.is_open)
    view.put(table::meta, open_cluster_key, to_bytes(uint64_t{1}));
}

} // namespace coppice
