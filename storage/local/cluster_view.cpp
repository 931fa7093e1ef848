// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/local/cluster_view.hpp"

#include "runtime/health/node_message.hpp"
#include "runtime/text/message_text.hpp"

#include <utility>

namespace coppice {

namespace {

// Newest format that this file reads and writes. Raise it whenever a key or a
// value changes.
constexpr uint32_t view_format = 2;

constexpr auto view_head_key = std::string_view{"head"};

constexpr size_t view_map_bytes = size_t{16} << 20;

error damaged(const std::filesystem::path& dir) {
  return {ec::corrupt_store,
          "the saved list of nodes in '" + dir.string() + "' is damaged"};
}

} // namespace

cluster_view::cluster_view(lmdb_env env, MDB_dbi nodes)
  : env_(std::move(env)),
    nodes_(nodes) {
  // nop
}

result<std::unique_ptr<cluster_view>>
cluster_view::open(const std::filesystem::path& dir) {
  lmdb_options options;
  options.map_size_bytes = view_map_bytes;
  options.max_dbs = 4;
  options.max_readers = 8;
  options.format = view_format;
  options.checksums_from = view_format;
  auto found = check_folder(dir, view_format);
  if (!found)
    return found.as_failure();
  if (auto why = found.value().damage())
    return *why;
  auto env = lmdb_env::open(dir, options);
  if (!env)
    return env.as_failure();
  auto nodes = env.value().open_table("node");
  if (!nodes)
    return nodes.as_failure();
  if (found.value().format == 1)
    if (auto raised = env.value().raise_format(view_format); !raised)
      return raised.as_failure();
  for (result<bool> more = true; more && more.value();)
    more = env.value().add_checksums();
  return std::unique_ptr<cluster_view>{
    new cluster_view{std::move(env.value()), nodes.value()}};
}

result<saved_view> cluster_view::load() const {
  saved_view out;
  auto done = env_.read([&](const lmdb_txn& txn) -> result<> {
    auto head = txn.get(env_.meta(), view_head_key);
    if (!head)
      return head.as_failure();
    proto::SavedView x;
    if (head.value() && !parse_message(x, *head.value()))
      return damaged(env_.dir());
    out.cluster = x.cluster();
    out.version = from_message(x.version());
    out.confirmed_ms = x.confirmed_ms();
    auto rows = txn.cursor(nodes_);
    if (!rows)
      return rows.as_failure();
    for (;;) {
      auto row = rows.value().next();
      if (!row)
        return row.as_failure();
      if (!row.value())
        return ok();
      proto::NodeListRow entry;
      if (!parse_message(entry, row.value()->second))
        return damaged(env_.dir());
      out.rows.push_back(from_message(entry));
    }
  });
  if (!done)
    return done.as_failure();
  return out;
}

result<> cluster_view::save(const saved_view& x) {
  proto::SavedView head;
  head.set_cluster(x.cluster);
  *head.mutable_version() = to_message(x.version);
  head.set_confirmed_ms(x.confirmed_ms);
  return env_.write([&](lmdb_txn& txn) -> result<> {
    for (auto& row : x.rows) {
      auto& key = row.start.node;
      if (row.state == node_state::forgotten) {
        if (auto done = txn.erase(nodes_, key); !done)
          return done.as_failure();
      } else if (auto done
                 = txn.put(nodes_, key, to_message(row).SerializeAsString());
                 !done) {
        return done;
      }
    }
    return txn.put(env_.meta(), view_head_key, head.SerializeAsString());
  });
}

result<> cluster_view::clear() {
  return env_.write([&](lmdb_txn& txn) -> result<> {
    if (auto done = txn.erase(env_.meta(), view_head_key); !done)
      return done.as_failure();
    return txn.clear(nodes_);
  });
}

result<cluster_view::opened_view>
cluster_view::open_or_renew(const std::filesystem::path& dir) {
  opened_view out;
  for (;;) {
    auto opened = open(dir);
    auto loaded = opened ? opened.value()->load() : opened.as_failure();
    if (loaded) {
      out.view = std::move(opened.value());
      out.saved = std::move(loaded.value());
      return out;
    }
    if (out.damage)
      return loaded.error();
    out.damage = loaded.error();
    opened = error{ec::corrupt_store, "closed"};
    std::error_code err;
    std::filesystem::remove_all(dir, err);
  }
}

} // namespace coppice
