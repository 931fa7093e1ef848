// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/replica_rules.hpp"

#include "runtime/group_name.hpp"
#include "runtime/stable_hash.hpp"
#include "storage/tables/table_view.hpp"
#include "storage/tables/tables.hpp"
#include "tests/simulation/os/fibers.hpp"
#include "tests/simulation/trace.hpp"
#include "tests/storage/table_laws.hpp"

namespace coppice::sim {

namespace {

namespace fs = std::filesystem;

uint64_t hash_of(const table_view& view, table which) {
  uint64_t out = 0;
  table_cursor rows{view, which};
  for (auto row = rows.seek(""); row; row = rows.next())
    out = stable_hash(fmt::format("{} {} {}", out, row->first, row->second));
  return out;
}

void check_tables(const std::string& group, const table_view& view,
                  uint64_t index) {
  static std::map<std::tuple<std::string, uint64_t, table>, uint64_t> hashes;
  for (size_t i = 0; i < table_count; ++i) {
    auto which = static_cast<table>(i);
    auto hash = hash_of(view, which);
    auto [known, is_first] = hashes.try_emplace({group, index, which}, hash);
    require(known->second == hash, 2, whole_cluster,
            fmt::format("replicas of {} differ in the table {} at entry {}",
                        group, to_string(which), index));
    if (!is_first)
      cover("case: replicas compared");
  }
  try {
    test::table_laws{}.check_bookings(view);
    test::check_run_laws(view, 512);
  } catch (const std::runtime_error& why) {
    fail(2, whole_cluster, group + ": " + why.what());
  }
}

} // namespace

void check_replicas(const node_config& node) {
  // Copies, because the node may start again while this fiber waits for a sync.
  std::map<std::string, fs::path> copies;
  std::vector<std::string> groups{"cluster"};
  for (uint32_t i = 0; i < node.cluster.shards; ++i)
    groups.push_back(shard_group(i));
  for (auto& group : groups)
    if (auto from = node.data.dir / "groups" / group / "tables";
        fs::exists(from))
      fs::copy(from, copies[group] = node.data.dir.parent_path()
                                     / fmt::format("tables-{}", draw()));
  for (auto& copy : copies) {
    auto store = tables::open(copy.second, {.background = false});
    auto read
      = store
          ? store.value()->read([&](const table_view& view, uint64_t index) {
              check_tables(copy.first, view, index);
            })
          : store.error();
    if (!read)
      fail(2, whole_cluster, read.error().message);
    fs::remove_all(copy.second);
  }
}

} // namespace coppice::sim
