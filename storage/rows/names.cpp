// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/invariant.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

namespace coppice {

using namespace row_codec;

namespace {

/// Increments and returns the counter in the row *counter* of the table `meta`.
uint32_t next_number(table_view& view, std::string_view counter) {
  auto x = get_number<uint32_t>(view, table::meta, counter).value_or(0) + 1;
  view.put(table::meta, counter, to_bytes(x));
  return x;
}

void append_text(std::string& out, std::string_view x) {
  append_big_endian(out, static_cast<uint32_t>(x.size()));
  out += x;
}

/// Returns bytes that are equal for equal classes and only for them. Not those
/// of protobuf, which may change with its version, while a class must not.
std::string canonical(const proto::ClassRow& x) {
  std::string out;
  append_text(out, x.kind());
  for (auto& label : x.labels())
    append_text(out, label);
  // Labels are not empty, so an empty one marks the weight. Without a weight,
  // the bytes are the same as in tables that know no weights.
  if (x.weight() > 1) {
    append_text(out, {});
    append_big_endian(out, x.weight());
  }
  if (x.pools_size() > 0)
    append_big_endian(out, uint32_t{0});
  for (auto& pool : x.pools()) {
    append_text(out, pool.name());
    append_big_endian(out, pool.places());
  }
  // No text is this long.
  if (x.ram_mib() > 0 || x.gpus() > 0) {
    append_big_endian(out, ~uint32_t{0});
    append_big_endian(out, x.ram_mib());
    append_big_endian(out, x.gpus());
  }
  if (x.nodes() > 0) {
    append_big_endian(out, ~uint32_t{1});
    append_big_endian(out, x.nodes());
  }
  if (x.milli_gpus() > 0 || x.owner_key() != 0) {
    append_big_endian(out, ~uint32_t{2});
    append_big_endian(out, x.milli_gpus());
    append_big_endian(out, x.owner_key());
  }
  return out;
}

/// FNV-1a. Good enough: two classes with the same hash only share a bucket.
uint64_t hash(std::string_view bytes) {
  uint64_t x = 0xcbf29ce484222325;
  for (auto byte : bytes)
    x = (x ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return x;
}

/// Set in the number in `class_key` by `retire_class`.
constexpr uint32_t unused_class_mark = uint32_t{1} << 31;

/// The row of a class in `class_key`, or where it would be.
struct class_key_row {
  std::string key() const {
    return to_bytes(hash) + to_bytes(position);
  }

  uint64_t hash = 0;
  /// The number of earlier classes with the same hash.
  uint32_t position = 0;
  /// 0 if there is no such row.
  uint32_t number = 0;
  bool is_marked = false;
};

class_key_row find_class_key(const table_view& view, std::string_view name) {
  class_key_row out{hash(name)};
  for (; auto known = view.get(table::class_key, out.key()); ++out.position) {
    if (known->size() < sizeof(uint32_t)) {
      fail_row(view, table::class_key, out.key());
      break;
    }
    if (known->substr(sizeof(uint32_t)) == name) {
      auto number = read_big_endian<uint32_t>(*known, 0);
      out.number = number & ~unused_class_mark;
      out.is_marked = number != out.number;
      break;
    }
  }
  return out;
}

void sort_labels(proto::ClassRow& x) {
  auto& labels = *x.mutable_labels();
  std::sort(labels.begin(), labels.end());
  auto last = std::unique(labels.begin(), labels.end());
  labels.erase(last, labels.end());
}

std::string idempotency_row_key(uint32_t product, std::string_view key) {
  auto out = to_bytes(product);
  out += key;
  return out;
}

/// Returns the idempotency key in an encoded spec, or `nullopt` if that does
/// not decode. Skips everything else: a payload may have 16 MiB, and hundreds
/// of specs are read in one go.
std::optional<std::string> key_of(std::string_view spec) {
  using google::protobuf::internal::WireFormatLite;
  constexpr auto tag
    = WireFormatLite::MakeTag(proto::TaskSpec::kIdempotencyKeyFieldNumber,
                              WireFormatLite::WIRETYPE_LENGTH_DELIMITED);
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(spec.data()),
    static_cast<int>(spec.size())};
  std::string key;
  while (auto found = in.ReadTag()) {
    auto read = found == tag ? WireFormatLite::ReadBytes(&in, &key)
                             : WireFormatLite::SkipField(&in, found);
    if (!read)
      return std::nullopt;
  }
  return in.ConsumedEntireMessage() ? std::optional{std::move(key)}
                                    : std::nullopt;
}

} // namespace

// -- products -----------------------------------------------------------------

std::optional<uint32_t> find_product(const table_view& view,
                                     std::string_view name) {
  return get_number<uint32_t>(view, table::product_name, name);
}

std::optional<proto::ProductRow> get_product(const table_view& view,
                                             uint32_t number) {
  return get_message<proto::ProductRow>(view, table::product, to_bytes(number));
}

std::vector<proto::ProductRow> get_products(const table_view& view) {
  return get_rows<proto::ProductRow>(view, table::product);
}

void put_product(table_view& view, const proto::ProductRow& x) {
  put_message(view, table::product, to_bytes(x.number()), x);
  view.put(table::product_name, x.name(), to_bytes(x.number()));
}

uint32_t next_product_number(table_view& view) {
  return next_number(view, "products");
}

// -- shards -------------------------------------------------------------------

std::vector<proto::ShardRow> get_shards(const table_view& view) {
  return get_rows<proto::ShardRow>(view, table::shard);
}

void put_shard(table_view& view, const proto::ShardRow& x) {
  put_message(view, table::shard, to_bytes(x.number()), x);
}

// -- classes ------------------------------------------------------------------

std::optional<proto::ClassRow> get_class(const table_view& view,
                                         uint32_t number) {
  return get_message<proto::ClassRow>(view, table::task_class,
                                      to_bytes(number));
}

std::optional<uint32_t> find_class(const table_view& view, proto::ClassRow x) {
  sort_labels(x);
  auto found = find_class_key(view, canonical(x));
  return found.number == 0 ? std::nullopt : std::optional{found.number};
}

uint32_t intern_class(table_view& view, proto::ClassRow x) {
  sort_labels(x);
  auto name = canonical(x);
  auto found = find_class_key(view, name);
  if (view.failure() || (found.number != 0 && !found.is_marked))
    return found.number;
  if (found.number == 0) {
    found.number = next_number(view, "classes");
    put_message(view, table::task_class, to_bytes(found.number), x);
  }
  view.put(table::class_key, found.key(), to_bytes(found.number) + name);
  return found.number;
}

void retire_class(table_view& view, uint32_t number) {
  auto row = get_class(view, number);
  auto name = row ? canonical(*row) : std::string{};
  auto found = find_class_key(view, name);
  if (!row || found.number != number)
    return;
  if (!found.is_marked)
    return view.put(table::class_key, found.key(),
                    to_bytes(number | unused_class_mark) + name);
  view.erase(table::task_class, to_bytes(number));
  // Later classes with the same hash move up, because a search ends at a gap.
  for (auto next = found;; found = next) {
    ++next.position;
    auto later = view.get(table::class_key, next.key());
    if (!later)
      break;
    view.put(table::class_key, found.key(), std::string{*later});
  }
  view.erase(table::class_key, found.key());
}

std::vector<uint32_t> get_class_numbers(const table_view& view, size_t limit) {
  std::vector<uint32_t> out;
  for_each_row(view, table::task_class, {}, [&](std::string_view key, auto) {
    if (key.size() == sizeof(uint32_t))
      out.push_back(read_big_endian<uint32_t>(key, 0));
    return out.size() < limit;
  });
  return out;
}

// -- idempotency keys ---------------------------------------------------------

std::optional<task_id> find_key(const table_view& view, uint32_t product,
                                std::string_view key) {
  auto row_key = idempotency_row_key(product, key);
  auto x = view.get(table::key, row_key);
  if (!x)
    return std::nullopt;
  if (x->size() >= task_key_size)
    return task_id_from_key(*x);
  fail_row(view, table::key, row_key);
  return std::nullopt;
}

void put_key(table_view& view, uint32_t product, std::string_view key,
             const task_id& id) {
  view.put(table::key, idempotency_row_key(product, key), task_key(id));
}

void put_key(table_view& view, uint32_t product, std::string_view key,
             const task_id& id, const proto::RunSummary& run) {
  COPPICE_AUDIT(get_format(view) >= scripts_format);
  view.put(table::key, idempotency_row_key(product, key),
           to_bytes(id) + run.SerializeAsString());
}

std::optional<proto::RunSummary> get_run_summary(const table_view& view,
                                                 uint32_t product,
                                                 std::string_view key) {
  auto row_key = idempotency_row_key(product, key);
  auto x = view.get(table::key, row_key);
  if (!x || x->size() <= task_key_size)
    return std::nullopt;
  return decode<proto::RunSummary>(view, table::key, row_key,
                                   x->substr(task_key_size));
}

void erase_key(table_view& view, uint32_t product, std::string_view key) {
  view.erase(table::key, idempotency_row_key(product, key));
}

void for_each_key(
  const table_view& view, uint32_t product, std::string_view first,
  std::string_view prefix,
  const std::function<bool(std::string_view, const task_id&)>& fun) {
  auto begin = idempotency_row_key(product, prefix);
  table_cursor cursor{view, table::key};
  auto row = cursor.seek(idempotency_row_key(product, first));
  for (; row && row->first.starts_with(begin); row = cursor.next()) {
    if (row->second.size() < task_key_size)
      return fail_row(view, table::key, row->first);
    if (!fun(row->first.substr(sizeof(product)), task_id_from_key(row->second)))
      return;
  }
}

void erase_key(table_view& view, const task_id& id, std::string_view spec) {
  auto key = key_of(spec);
  if (!key)
    return fail_row(view, table::spec, to_bytes(id));
  if (!key->empty() && find_key(view, id.product, *key) == id)
    view.erase(table::key, idempotency_row_key(id.product, *key));
}

// -- nodes and kinds ----------------------------------------------------------

std::optional<node_registration> find_node(const table_view& view,
                                           std::string_view name) {
  auto x = view.get(table::node_name, name);
  if (!x)
    return std::nullopt;
  if (x->size() == sizeof(uint32_t) + sizeof(uint64_t))
    return node_registration{read_big_endian<uint32_t>(*x, 0),
                             read_big_endian<uint64_t>(*x, 4)};
  fail_row(view, table::node_name, name);
  return std::nullopt;
}

std::optional<proto::NodeRow> get_node(const table_view& view,
                                       uint32_t number) {
  return get_message<proto::NodeRow>(view, table::node, to_bytes(number));
}

std::vector<proto::NodeRow> get_nodes(const table_view& view) {
  return get_rows<proto::NodeRow>(view, table::node);
}

void erase_node(table_view& view, std::string_view name, uint32_t number) {
  view.erase(table::node, to_bytes(number));
  view.erase(table::node_name, name);
}

uint32_t put_node(table_view& view, proto::NodeRow x) {
  if (x.number() == 0)
    x.set_number(next_number(view, "nodes"));
  put_message(view, table::node, to_bytes(x.number()), x);
  // Most rules need only this, and get it without decoding a message.
  view.put(table::node_name, x.name(),
           to_bytes(x.number()) + to_bytes(x.incarnation()));
  return x.number();
}

std::optional<proto::KindInfo> get_kind(const table_view& view,
                                        std::string_view name) {
  return get_message<proto::KindInfo>(view, table::kind, name);
}

std::vector<proto::KindInfo> get_kinds(const table_view& view) {
  return get_rows<proto::KindInfo>(view, table::kind);
}

void put_kind(table_view& view, const proto::KindInfo& x) {
  put_message(view, table::kind, x.name(), x);
}

// -- managers -----------------------------------------------------------------

std::vector<proto::ManagerRow> get_managers(const table_view& view) {
  return get_rows<proto::ManagerRow>(view, table::manager);
}

void put_manager(table_view& view, const proto::ManagerRow& x) {
  put_message(view, table::manager, x.name(), x);
}

void erase_manager(table_view& view, std::string_view name) {
  view.erase(table::manager, name);
}

} // namespace coppice
