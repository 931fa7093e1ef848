// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/file_query.hpp"

#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/group_name.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/task_warnings.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// Maximum rows read for one reply, to keep read transactions short.
constexpr uint32_t rows_for_files = 1'000;

/// Returns the outputs of a success, if they are stored and *query* may have
/// them. Otherwise notes in *out* where they are.
std::optional<proto::StoredTree>
outputs_of(const table_view& view, const task_id& id, const proto::TaskRow& row,
           const proto::OutputsRequest& query, proto::OutputsReply& out) {
  auto files = get_task_files(view, id);
  auto is_stored
    = files.has_outputs() && files.outputs_attempt() == row.attempt();
  if (row.state() != proto::SUCCEEDED
      || (!is_stored && files.unstored_attempt() != row.attempt())
      || row.attempt() == 0)
    return std::nullopt;
  if (is_stored
      && (query.with_undeclared() || !files.outputs().is_undeclared()))
    return files.outputs();
  if (query.with_undeclared())
    out.add_unstored()->set_id(to_string(id));
  else
    out.set_omits_undeclared(true);
  return std::nullopt;
}

bool are_outputs_removed(const table_view& view, const task_id& id,
                         const proto::TaskRow& row) {
  if (row.state() != proto::SUCCEEDED && !has_failed(row.state()))
    return false;
  auto files = get_task_files(view, id);
  return files.outputs_removed() && files.outputs_attempt() == row.attempt();
}

void add_inputs_of_services(const table_view& view,
                            proto::FileMarksReply& out) {
  for (auto& row : get_services(view))
    for (auto* spec :
         {&row.spec(), &row.previous().spec(), &row.deploy().good().spec()})
      for (auto& tree : trees_of(task_options_of(*spec)))
        out.add_trees(tree);
}

void add_part_with_outputs(const table_view& view, const task_id& id,
                           const proto::TaskRow& row, uint32_t number,
                           const proto::OutputsRequest& query,
                           proto::OutputsReply& out) {
  auto unstored = out.unstored_size();
  auto tree = outputs_of(view, id, row, query, out);
  auto is_unstored = out.unstored_size() > unstored;
  if (!tree && are_outputs_removed(view, id, row))
    out.set_is_removed(true);
  if (!tree && !is_unstored
      && (!row.has_job() || is_skipped_as_whole(view, id, row)))
    return;
  auto spec = row.in_run() ? spec_reader{}.read(view, id) : std::nullopt;
  if (!tree && spec && !query.with_undeclared() && !uses_files(*spec))
    return;
  auto& part = is_unstored ? *out.mutable_unstored(unstored) : *out.add_parts();
  part.set_name(spec ? spec->name() : name_of_piece(row, number));
  part.set_id(to_string(id));
  if (tree)
    *part.mutable_tree() = std::move(*tree);
}

} // namespace

result<proto::ReadFilesReply> read_objects(const table_view& view,
                                           const proto::ReadFilesRequest& x) {
  if (static_cast<size_t>(x.ranges_size()) > max_message_objects)
    return error{ec::invalid_argument, "too many objects were asked for"};
  proto::ReadFilesReply out;
  *out.mutable_head() = get_files_head(view);
  if (x.ranges().empty())
    list_file_usage(view, *out.mutable_head());
  size_t room = max_message_data;
  for (auto& range : x.ranges()) {
    auto row = get_object(view, range.id());
    if (!row)
      return object_is_gone(is_object_id(range.id()) ? range.id() : "that");
    auto data = get_object_data(view, range.id());
    data = data.substr(std::min<size_t>(range.offset(), data.size()), room);
    room -= data.size();
    row->set_data(std::string{data});
    *out.add_objects() = std::move(*row);
  }
  return out;
}

proto::SweepFilesReply list_objects(const table_view& view,
                                    const proto::SweepFilesRequest& x) {
  proto::SweepFilesReply out;
  *out.mutable_head() = get_files_head(view);
  out.set_now_ms(get_time(view).state_ms);
  if (x.has_chunks_after())
    for (auto& row :
         get_chunk_files(view, x.chunks_after(), max_message_objects))
      *out.add_objects() = std::move(row);
  auto& named = x.find();
  for (auto& id :
       !x.loose_after().empty()
         ? get_parentless_object_ids(view, x.loose_after(), max_message_objects)
         : std::vector<std::string>{named.begin(), named.end()})
    if (auto row = get_object(view, id))
      *out.add_objects() = std::move(*row);
  return out;
}

proto::FileMarksReply list_marks(const table_view& view,
                                 const proto::FileMarksRequest& x) {
  proto::FileMarksReply out;
  batch_room room{{rows_for_files, max_message_data}};
  auto add = [&](std::string_view key, size_t bytes, auto& trees) {
    for (auto& tree : trees)
      if (!tree.empty())
        out.add_trees(tree);
    room.take(bytes);
    if (room.is_full())
      out.set_next(std::string{key});
    return !room.is_full();
  };
  if (x.group() == cluster_group) {
    out.set_shards(static_cast<uint32_t>(get_shards(view).size()));
    if (x.after().empty())
      add_inputs_of_services(view, out);
    for_each_definition_behind(view, x.after(), [&](auto& row) {
      auto trees = trees_of(row);
      return add(definition_key(row), row.ByteSizeLong(), trees);
    });
    return out;
  }
  for_each_task_files(view, x.after(), [&](auto key, auto& row) {
    std::vector trees{row.outputs().id(),         row.checkpoint(),
                      row.next_checkpoint(),      row.checkpoint_before(),
                      row.checkpoint_discarded(), row.failure_tree(),
                      row.running_part().tree(),  row.last_part().tree(),
                      row.outputs_part().tree()};
    trees.insert(trees.end(), row.inputs().begin(), row.inputs().end());
    for (auto& log : row.logs())
      trees.push_back(log.tree().id());
    return add(key, row.ByteSizeLong(), trees);
  });
  return out;
}

result<proto::OutputsReply> find_outputs(const table_view& view,
                                         const proto::OutputsRequest& x) {
  auto id = COPPICE_TRY(parse_task_id(x.id()));
  auto row = get_task(view, id);
  if (!row)
    return no_such_task(id);
  proto::OutputsReply out;
  out.set_has_succeeded(row->state() == proto::SUCCEEDED);
  out.set_warning(warning_of_task(view, id, *row));
  out.set_has_pieces(row->has_job() && !row->job().flow());
  if (auto tree = outputs_of(view, id, *row, x, out))
    *out.mutable_tree() = std::move(*tree);
  if (auto files = get_task_files(view, id);
      has_failed(row->state()) && files.has_outputs()
      && (x.with_undeclared() || !files.outputs().is_undeclared()))
    *out.mutable_partial() = files.outputs();
  out.set_is_removed(are_outputs_removed(view, id, *row));
  if (auto saved = get_checkpoint(view, gang_of(id, *row));
      saved && !saved->tree().empty())
    out.set_checkpoint_bytes(saved->size() + saved->before().size());
  if (auto copy = get_failure_copy(view, id))
    out.set_checkpoint_bytes(out.checkpoint_bytes() + copy->head().size());
  if (!row->has_job() || is_skipped_as_whole(view, id, *row))
    return out;
  if (out.has_pieces() && get_change(view, id).has_other_outputs()) {
    auto spec = spec_reader{}.read(view, id).value_or(proto::TaskSpec{});
    *out.mutable_required() = spec.exec().files().outputs();
    out.set_succeeded(row->job().succeeded());
  }
  auto parts = parts_of(id, *row);
  auto first = std::min(x.after(), parts.count);
  auto end = std::min(first + rows_for_files, parts.count);
  // Nobody has checked the pieces that a skipped job has from earlier rounds.
  auto min_round = row->state() == proto::SKIPPED ? row->attempt() : 0;
  for (auto i = first; i < end; ++i)
    if (auto part = get_task(view, parts.at(i));
        part && part->round() >= min_round)
      add_part_with_outputs(view, parts.at(i), *part, i, x, out);
  out.set_next(end < parts.count ? end : 0);
  return out;
}

} // namespace coppice
