// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/work_rows.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/file_rows.hpp"

#include <algorithm>
#include <string>

namespace coppice {

using namespace row_codec;

namespace {

/// Returns how the index's keys for one reuse key begin.
std::string reuse_prefix(uint32_t product, std::string_view key) {
  return (to_bytes(product) + static_cast<char>(key.size())).append(key);
}

/// The time is inverted, so that the newest success comes first.
std::string reuse_row_key(const task_id& id, const proto::WorkRow& x) {
  return reuse_prefix(id.product, x.key().id())
         + to_bytes(~static_cast<uint64_t>(x.indexed_ms())) + to_bytes(id);
}

std::string former_prefix(const task_id& job) {
  return to_bytes(job) + 'f';
}

std::string piece_name_key(const task_id& job, std::string_view name) {
  return to_bytes(job).append(name);
}

/// Erases the name of a piece, unless another piece has it by now.
void erase_piece_name(table_view& view, const task_id& id,
                      const proto::TaskRow& row) {
  if (row.piece_name().empty())
    return;
  auto key = piece_name_key(job_of(id, row), row.piece_name());
  if (get_number<uint64_t>(view, table::piece_name, key) == id.sequence)
    view.erase(table::piece_name, key);
}

} // namespace

proto::WorkRow get_work(const table_view& view, const task_id& id) {
  return get_message<proto::WorkRow>(view, table::work, task_key(id))
    .value_or(proto::WorkRow{});
}

void put_work(table_view& view, const task_id& id, const proto::WorkRow& x) {
  put_message(view, table::work, task_key(id), x);
}

void erase_work(table_view& view, const task_id& id) {
  if (!view.get(table::work, task_key(id)))
    return;
  erase_reusable(view, id);
  if (auto row = get_task(view, id))
    erase_piece_name(view, id, *row);
  view.erase(table::work, task_key(id));
}

proto::WorkOrigin origin_of(const table_view& view, const task_id& id,
                            const proto::TaskRow& row) {
  if (row.reason() == proto::REUSED)
    return get_work(view, id).origin();
  proto::WorkOrigin out;
  assign_ref(*out.mutable_task(), id);
  out.set_attempt(row.attempt());
  return out;
}

std::optional<proto::StoredTree> valid_outputs(const table_view& view,
                                               const task_id& id,
                                               const proto::TaskRow& row) {
  if (row.state() != proto::SUCCEEDED)
    return std::nullopt;
  auto files = get_task_files(view, id);
  if (!files.has_outputs() || files.outputs_attempt() != row.attempt()
      || files.outputs().is_undeclared())
    return std::nullopt;
  return files.outputs();
}

bool has_same_sources(
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& xs,
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& ys) {
  return std::ranges::equal(xs, ys, [](auto& x, auto& y) {
    return x.job() == y.job()
           && to_attempt_key(x.origin().task(), x.origin().attempt())
                == to_attempt_key(y.origin().task(), y.origin().attempt());
  });
}

// -- the index of successes ---------------------------------------------------

std::optional<task_id> find_reusable(const table_view& view, uint32_t product,
                                     std::string_view key) {
  if (key.empty() || key.size() > max_work_key_bytes)
    return std::nullopt;
  auto prefix = reuse_prefix(product, key);
  auto row = view.first_within(table::reuse, prefix, prefix);
  if (!row)
    return std::nullopt;
  auto id_offset = prefix.size() + sizeof(uint64_t);
  if (row->first.size() == id_offset + task_key_size)
    return task_id_from_key(row->first.substr(id_offset));
  fail_row(view, table::reuse, row->first);
  return std::nullopt;
}

void put_reusable(table_view& view, const task_id& id, proto::WorkRow x,
                  int64_t ended_ms) {
  x.set_indexed_ms(ended_ms);
  view.put(table::reuse, reuse_row_key(id, x), {});
  put_work(view, id, x);
}

void erase_reusable(table_view& view, const task_id& id) {
  auto x = get_work(view, id);
  if (!x.has_indexed_ms())
    return;
  view.erase(table::reuse, reuse_row_key(id, x));
  x.clear_indexed_ms();
  put_work(view, id, x);
}

// -- former pieces ------------------------------------------------------------

std::vector<id_range> get_former_pieces(const table_view& view,
                                        const task_id& job) {
  std::vector<id_range> out;
  auto prefix = former_prefix(job);
  for_each_row(view, table::work, prefix, [&](auto key, auto value) {
    if (key.size() != prefix.size() + sizeof(uint64_t)
        || value.size() != sizeof(uint32_t)) {
      fail_row(view, table::work, key);
      return false;
    }
    auto first = read_big_endian<uint64_t>(key, prefix.size());
    out.push_back(
      {{job.product, job.binding, first}, read_big_endian<uint32_t>(value, 0)});
    return true;
  });
  return out;
}

void put_former_pieces(table_view& view, const task_id& job,
                       const id_range& pieces) {
  view.put(table::work, former_prefix(job) + to_bytes(pieces.first.sequence),
           to_bytes(pieces.count));
}

void erase_former_pieces(table_view& view, const task_id& job) {
  for (auto& x : get_former_pieces(view, job))
    view.erase(table::work, former_prefix(job) + to_bytes(x.first.sequence));
}

// -- names of pieces ----------------------------------------------------------

std::optional<task_id> find_piece(const table_view& view, const task_id& job,
                                  std::string_view name) {
  if (name.size() > max_work_key_bytes)
    return std::nullopt;
  auto sequence
    = get_number<uint64_t>(view, table::piece_name, piece_name_key(job, name));
  auto row = sequence ? get_task(view, job) : std::nullopt;
  if (!row)
    return std::nullopt;
  const task_id id{job.product, job.binding, *sequence};
  return parts_of(job, *row).contains(id) ? std::optional{id} : std::nullopt;
}

void name_piece(table_view& view, const task_id& id, proto::TaskRow& row,
                std::string_view name) {
  if (name == row.piece_name())
    return;
  erase_piece_name(view, id, row);
  row.set_piece_name(std::string{name});
  if (!name.empty())
    view.put(table::piece_name, piece_name_key(job_of(id, row), name),
             to_bytes(id.sequence));
}

} // namespace coppice
