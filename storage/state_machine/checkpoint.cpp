// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_object.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <vector>

namespace coppice::state_machine {

namespace {

checkpoint_name name_of(const proto::CheckpointHead& x) {
  return {x.attempt(), x.version()};
}

std::string to_text(const checkpoint_name& x, const task_id& id) {
  return "checkpoint " + std::to_string(x.version) + " of attempt "
         + std::to_string(x.attempt) + " of task " + to_string(id);
}

/// Refuses data from an attempt that is not the current one, and counts it on
/// the attempt's node, if the attempt is known.
void fence(context ctx, const task_id& id, uint32_t attempt,
           proto::Error& error) {
  set_error(error, ec::fenced,
            "attempt " + std::to_string(attempt) + " of task " + to_string(id)
              + " is not the current one");
  if (auto ended = get_attempt(ctx.view, id, attempt))
    count_fenced(ctx, ended->node());
}

/// Returns the size of chunks 0 to *last*, or `nullopt` if one is missing.
std::optional<uint64_t> staged_size(context ctx, const task_id& id,
                                    const checkpoint_name& name, uint32_t last,
                                    proto::CheckpointOutcome& outcome) {
  uint64_t size = 0;
  for (uint32_t i = 0; i <= last; ++i) {
    auto chunk = get_chunk(ctx.view, id, name, i);
    if (!chunk) {
      set_error(*outcome.mutable_error(), ec::conflict,
                "chunk " + std::to_string(i) + " of " + to_text(name, id)
                  + " is missing");
      return std::nullopt;
    }
    size += chunk->size();
  }
  return size;
}

/// Outputs among restart files do not count.
/// @pre The chunks of both are stored.
bool has_same_content(context ctx, const task_id& id,
                      const proto::CheckpointHead& x,
                      const proto::CheckpointHead& y) {
  if (x.info().digest() != 0 && y.info().digest() != 0)
    return x.info().digest() == y.info().digest();
  if (x.tree() != y.tree() || x.size() != y.size() || x.chunks() != y.chunks())
    return false;
  for (uint32_t i = 0; i < x.chunks(); ++i)
    if (get_chunk(ctx.view, id, name_of(x), i)
        != get_chunk(ctx.view, id, name_of(y), i))
      return false;
  return true;
}

/// Records in *head* how it relates to the checkpoint that it replaces.
void succeed_checkpoint(context ctx, const task_id& id, bool keeps_last,
                        proto::CheckpointHead& head) {
  auto last = get_checkpoint(ctx.view, id);
  auto is_same = last && has_same_content(ctx, id, *last, head);
  head.set_is_progress(
    !is_same || (last->attempt() == head.attempt() && last->is_progress()));
  if (!keeps_last || !last || last->tree().empty()
      || (is_same && !last->has_before()))
    return;
  *head.mutable_before() = is_same ? last->before() : *last;
  head.mutable_before()->clear_before();
  if (is_same) {
    head.set_failures(last->failures());
    head.set_is_fallback(last->is_fallback());
  } else {
    head.mutable_before()->clear_failures();
    head.mutable_before()->clear_is_fallback();
  }
}

/// If *head* has the restart files of the copy that its attempt started from,
/// it is no progress, and only replaces that copy.
bool repeats_failure_copy(context ctx, const task_id& id,
                          proto::CheckpointHead& head) {
  auto x = get_failure_copy(ctx.view, id);
  if (!x || !x->is_in_use()
      || x->head().info().digest() != head.info().digest())
    return false;
  auto& own = *x->mutable_head();
  head.set_attempt(own.attempt());
  head.mutable_info()->set_is_failure_copy(true);
  head.mutable_info()->set_needs_retry(own.info().needs_retry());
  own = head;
  put_failure_copy(ctx.view, id, *x);
  return true;
}

/// Makes the checkpoint that *command* ends the current one.
void make_current(context ctx, const task_id& id,
                  const proto::CheckpointCommand& command) {
  checkpoint_name name{command.attempt(), command.version()};
  proto::CheckpointHead head;
  head.set_attempt(name.attempt);
  head.set_version(name.version);
  head.set_chunks(command.tree().empty() ? command.chunk() + 1 : 0);
  head.set_tree(command.tree());
  head.set_size(command.size());
  head.set_saved_ms(ctx.date_ms);
  if (command.has_progress())
    *head.mutable_progress() = bounded(command.progress());
  if (command.has_info() && get_format(ctx.view) >= offers_format) {
    auto& info = *head.mutable_info() = command.info();
    // Only the age counts: the clock of the worker may be wrong.
    if (info.written_ms() > 0 && command.sent_ms() > info.written_ms())
      info.set_written_ms(std::max<int64_t>(
        ctx.date_ms - (command.sent_ms() - info.written_ms()), 1));
    else
      info.clear_written_ms();
  }
  if (head.info().is_failure_copy()
      && get_format(ctx.view) >= lasting_changes_format)
    return add_failure_copy(ctx, id, std::move(head));
  if (repeats_failure_copy(ctx, id, head))
    return;
  if (get_format(ctx.view) >= resume_format)
    succeed_checkpoint(ctx, id, command.keeps_last(), head);
  if (head.is_progress())
    erase_failure_copy(ctx.view, id);
  put_checkpoint(ctx.view, id, head);
  erase_chunks(ctx.view, id,
               [&](const checkpoint_name& x) { return x != name; });
}

/// Completes a staged checkpoint.
void complete(context ctx, const task_id& id,
              const proto::CheckpointCommand& command,
              proto::CheckpointOutcome& outcome) {
  checkpoint_name name{command.attempt(), command.version()};
  auto size = staged_size(ctx, id, name, command.chunk(), outcome);
  if (!size)
    return;
  if (*size != command.size())
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     to_text(name, id) + " has " + std::to_string(*size)
                       + " bytes, not " + std::to_string(command.size()));
  make_current(ctx, id, command);
}

void settle_image(context ctx, const task_id& id,
                  const proto::AttachFilesRequest& command,
                  proto::StoreFilesReply& out) {
  auto task = load_task(ctx, id);
  change_task_files(
    ctx.view, task && !task->in_run() ? job_of(id, *task) : id, [&](auto& row) {
      if (row.image() != command.image() && !command.digest().empty()) {
        row.set_image(command.image());
        row.set_digest(command.digest());
      }
      if (row.image() == command.image())
        out.set_digest(row.digest());
    });
}

/// Returns the part among a rank's *files* that belongs to the same set as the
/// one in *command*. It has no tree if there is none.
const proto::RankPart& part_for(const proto::TaskFilesRow& files,
                                const proto::AttachFilesRequest& command) {
  if (!command.is_checkpoint())
    return files.outputs_part();
  auto round = command.part().round();
  if (command.part().ending() != proto::RankPart::RUNNING)
    return files.last_part();
  if (files.running_part().round() == round)
    return files.running_part();
  // The last part of a rank stands for the rounds that began after its exit.
  return files.last_part().round() != round
           ? files.last_part()
           : proto::RankPart::default_instance();
}

/// Records the part of a rank, and returns the set if that is complete.
void attach_part(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::AttachFilesRequest& command,
                 proto::StoreFilesReply& out) {
  change_task_files(ctx.view, id, [&](auto& files) {
    auto is_running = command.part().ending() == proto::RankPart::RUNNING;
    *(!command.is_checkpoint() ? files.mutable_outputs_part()
      : is_running             ? files.mutable_running_part()
                               : files.mutable_last_part()) = command.part();
  });
  auto gang_id = gang_of(id, row);
  auto gang = load_task(ctx, gang_id).value_or(proto::TaskRow{});
  auto ranks = ranks_of(gang_id, gang, gang.gang().nodes());
  std::vector<proto::RankPart> parts(ranks.size());
  // Begin behind this rank, so that ranks that come in order read one row each.
  for (size_t i = 1; i <= ranks.size(); ++i) {
    auto next = (row.rank() + i) % ranks.size();
    parts[next] = part_for(get_task_files(ctx.view, ranks[next]), command);
    if (parts[next].tree().empty())
      return;
  }
  out.mutable_parts()->Add(parts.begin(), parts.end());
}

/// Makes the merged parts of the ranks the checkpoint of their gang.
void attach_merged_checkpoint(context ctx, const task_id& id,
                              const task_id& gang,
                              const proto::AttachFilesRequest& command) {
  proto::CheckpointCommand x;
  auto own = get_task_files(ctx.view, id);
  // A late copy of the request must not replace a newer checkpoint.
  if ((command.part().ending() == proto::RankPart::RUNNING
       && (own.has_last_part()
           || own.running_part().round() != command.part().round()))
      || !x.ParseFromString(command.part().checkpoint()))
    return;
  auto head = get_checkpoint(ctx.view, gang);
  if (head && x.info().is_failure_copy()
      && head->info().digest() == x.info().digest())
    return;
  x.set_attempt(command.attempt());
  x.set_version(head && head->attempt() == x.attempt() ? head->version() + 1
                                                       : 1);
  x.set_tree(command.tree().id());
  x.set_size(command.tree().bytes());
  make_current(ctx, gang, x);
}

bool is_current(context ctx, const task_id& id, uint32_t attempt) {
  auto row = load_task(ctx, id);
  return row && holds_lease(*row) && row->attempt() == attempt;
}

} // namespace

void apply_checkpoint(context ctx, const proto::CheckpointCommand& command,
                      proto::CheckpointOutcome& outcome) {
  auto id = to_id(command.id());
  if (!is_current(ctx, id, command.attempt()))
    return fence(ctx, id, command.attempt(), *outcome.mutable_error());
  checkpoint_name name{command.attempt(), command.version()};
  if (command.chunk() >= max_chunks || command.data().size() > max_chunk_bytes)
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     to_text(name, id) + " is larger than "
                       + std::to_string(max_checkpoint_bytes)
                       + " bytes, or a chunk of it larger than "
                       + std::to_string(max_chunk_bytes));
  auto head = get_checkpoint(ctx.view, id);
  // A repetition, or overtaken by a newer one: nothing is left to do.
  if (head && name <= name_of(*head))
    return;
  // Only the newest checkpoint is staged, so that an attempt that never
  // completes one does not fill the disk.
  auto newest = name;
  erase_chunks(ctx.view, id, [&](const checkpoint_name& x) {
    newest = std::max(newest, x);
    return x < name && (!head || x != name_of(*head));
  });
  if (newest != name)
    return set_error(*outcome.mutable_error(), ec::conflict,
                     to_text(name, id) + " was superseded by checkpoint "
                       + std::to_string(newest.version));
  // Only an attached tree is sure to be in the store.
  if (!command.tree().empty()
      && command.tree() != get_task_files(ctx.view, id).next_checkpoint())
    return set_error(*outcome.mutable_error(), ec::conflict,
                     to_text(name, id) + " was superseded");
  // A tree gets an empty chunk, which keeps its version known.
  put_chunk(ctx.view, id, name, command.chunk(), command.data());
  if (!command.tree().empty())
    make_current(ctx, id, command);
  else if (command.last())
    complete(ctx, id, command, outcome);
}

void apply_attach_files(context ctx, const proto::AttachFilesRequest& command,
                        proto::FilesOutcome& outcome) {
  auto id = parse_task_id(command.id());
  if (!id
      || (command.image().empty()
          && !is_object_id(command.tree().id(), object_kind::tree)))
    return set_error(*outcome.mutable_error(), ec::invalid_argument,
                     "the id of the task or of its files is invalid");
  if (!is_current(ctx, id.value(), command.attempt()))
    return fence(ctx, id.value(), command.attempt(), *outcome.mutable_error());
  if (!command.image().empty())
    return settle_image(ctx, id.value(), command, *outcome.mutable_stored());
  auto owner = id.value();
  if (auto rank = command.has_part() ? load_task(ctx, owner) : std::nullopt) {
    if (!command.is_merged())
      return attach_part(ctx, owner, *rank, command, *outcome.mutable_stored());
    owner = gang_of(owner, *rank);
    if (command.is_checkpoint())
      return attach_merged_checkpoint(ctx, id.value(), owner, command);
  }
  change_task_files(ctx.view, owner, [&](auto& row) {
    if (command.is_checkpoint())
      return row.set_next_checkpoint(command.tree().id());
    *row.mutable_outputs() = command.tree();
    row.set_outputs_attempt(command.attempt());
    row.clear_outputs_removed();
  });
}

} // namespace coppice::state_machine
