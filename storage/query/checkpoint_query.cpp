// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/checkpoint_query.hpp"

#include "storage/rows/change_rows.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/file_rows.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace coppice {

namespace {

struct kept_checkpoint {
  proto::CheckpointHead head;
  checkpoint_name chunks;
  bool is_old = true;
};

/// Returns the checkpoints of a task, the current one first.
std::vector<kept_checkpoint> checkpoints_of(const table_view& view,
                                            const task_id& id) {
  std::vector<kept_checkpoint> out;
  if (auto head = get_checkpoint(view, id)) {
    out.push_back({*head, {head->attempt(), head->version()}, false});
    if (head->has_before())
      out.push_back({head->before(), {}});
  }
  if (auto copy = get_failure_copy(view, id))
    out.push_back({copy->head(), {}, !out.empty()});
  // Removing the outputs also frees the tree of a discarded checkpoint.
  if (auto x = get_change(view, id);
      x.has_discarded()
      && x.discarded().tree()
           == get_task_files(view, id).checkpoint_discarded())
    out.push_back({x.discarded(), discarded_name});
  return out;
}

std::string why_no_checkpoint(const proto::TaskRow& row,
                              const std::vector<kept_checkpoint>& others) {
  if (!others.empty()) {
    std::string out = " of that attempt, only of attempt";
    for (auto& x : others)
      out += (&x == &others.front() ? " " : " and ")
             + std::to_string(x.head.attempt());
    return out;
  }
  if (row.has_job())
    return row.job().flow() ? "; name one of its jobs, as RUN/JOB"
                            : "; name one of its pieces, as JOB/PIECE";
  return row.state() == proto::SUCCEEDED ? ", because it has succeeded" : "";
}

} // namespace

result<proto::CheckpointReply>
read_checkpoint(const table_view& view, const proto::CheckpointRequest& x) {
  auto id = COPPICE_TRY(parse_task_id(x.id()));
  auto row = get_task(view, id);
  if (!row)
    return no_such_task(id);
  auto all = checkpoints_of(view, id);
  auto found = std::ranges::find_if(all, [&](auto& y) {
    return x.attempt() == 0 || y.head.attempt() == x.attempt();
  });
  if (found == all.end())
    return error{ec::not_found, "task " + x.id() + " has no checkpoint"
                                  + why_no_checkpoint(*row, all)};
  proto::CheckpointReply out;
  *out.mutable_head() = found->head;
  out.set_is_old(found->is_old);
  if (x.chunk() < found->head.chunks())
    out.set_data(
      std::string{get_chunk(view, id, found->chunks, x.chunk()).value_or("")});
  return out;
}

} // namespace coppice
