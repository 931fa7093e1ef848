// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What the managers and the store of files keep of the output of attempts.

#include "runtime/files/file_object.hpp"
#include "runtime/output/output_end.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

namespace {

/// Drops the oldest logs of a task until the others are within the limits.
void drop_old_logs(google::protobuf::RepeatedPtrField<proto::StoredLog>& xs) {
  uint64_t bytes = 0;
  auto first = xs.size();
  for (uint32_t n = 0; first > 0 && n < max_logged_attempts; ++n, --first)
    if (bytes += xs[first - 1].tree().bytes(); bytes > max_log_bytes)
      break;
  xs.DeleteSubrange(0, first);
}

} // namespace

bool book_log_bytes(context ctx, const task_id& id, const proto::TaskRow& row,
                    uint64_t bytes) {
  auto* whole = is_piece(row) && bytes > 0 ? find_whole(ctx, id, row) : nullptr;
  auto used = whole ? whole->job().log_bytes() : 0;
  if (bytes > max_log_bytes - used)
    return false;
  if (whole)
    whole->mutable_job()->set_log_bytes(used + bytes);
  return true;
}

void apply_attach_log(context ctx, const proto::AttachFilesRequest& command,
                      proto::FilesOutcome& outcome) {
  auto id = parse_task_id(command.id());
  auto row = id ? get_task(ctx.view, id.value()) : std::nullopt;
  if (!row || command.attempt() > row->attempt()
      || !is_object_id(command.tree().id(), object_kind::tree))
    return set_error(*outcome.mutable_error(), ec::not_found,
                     "task " + command.id() + " has no such attempt");
  change_task_files(ctx.view, id.value(), [&](auto& files) {
    auto& logs = *files.mutable_logs();
    if (std::ranges::count(logs, command.attempt(), &proto::StoredLog::attempt)
          > 0
        || !book_log_bytes(ctx, id.value(), *row, command.tree().bytes()))
      return;
    auto& log = *logs.Add();
    log.set_attempt(command.attempt());
    *log.mutable_tree() = command.tree();
    log.set_size(command.log_size());
    for (auto i = logs.size() - 1;
         i > 0 && logs[i - 1].attempt() > command.attempt(); --i)
      logs.SwapElements(i - 1, i);
    drop_old_logs(logs);
  });
}

} // namespace coppice::state_machine
