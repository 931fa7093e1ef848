// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/job_digests.hpp"

#include "runtime/flow/reuse_key.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/work_rows.hpp"

#include <ranges>

namespace coppice {

namespace {

/// Adds the state of a task, and the result and outputs of its success.
void hash_outcome(const table_view& view, const task_id& id,
                  const proto::TaskRow& row, list_digest& out) {
  out.add(state_name(row.state()));
  if (row.state() != proto::SUCCEEDED)
    return out.add(row.state() == proto::SKIPPED ? std::to_string(row.reason())
                                                 : "");
  auto last = get_attempt(view, id, row.attempt()).value_or(proto::Attempt{});
  out.add(last.result());
  out.add(last.result_lost());
  auto tree = valid_outputs(view, id, row).value_or(proto::StoredTree{});
  out.add(tree.content().empty() ? tree.id() : tree.content());
}

/// Identifies the attempts that have done the work of a task.
std::string work_behind(const table_view& view, const task_id& id,
                        const proto::TaskRow& row) {
  std::string state = state_name(row.state());
  if (row.state() == proto::SKIPPED
      || row.state() == proto::TASK_STATE_UNSPECIFIED)
    return state;
  if (row.state() != proto::SUCCEEDED)
    return state + to_string(attempt_key{id, row.attempt()});
  if (row.job().has_digests())
    return row.job().digests().origins();
  if (!row.job().flow())
    return name_origin(origin_of(view, id, row));
  std::string out;
  auto jobs = parts_of(id, row);
  for (uint32_t i = 0; i < jobs.count; ++i)
    if (auto job = get_task(view, jobs.at(i)))
      out = extend_digest(out, work_behind(view, jobs.at(i), *job));
  return out;
}

} // namespace

std::string name_origin(const proto::WorkOrigin& x) {
  return to_string(to_attempt_key(x.task(), x.attempt()));
}

std::string extend_digest(std::string_view digest, std::string_view next) {
  list_digest hash;
  hash.add(next);
  auto out = hash.finish();
  for (auto [sum, term] : std::views::zip(out, digest))
    sum = static_cast<char>(sum + term);
  return out;
}

std::string digest_of_end(const table_view& view, const task_id& id,
                          const proto::TaskRow& row) {
  list_digest out;
  hash_outcome(view, id, row, out);
  if (row.state() != proto::SUCCEEDED || !row.has_job())
    return out.finish();
  if (!row.job().flow()) {
    out.add(row.job().has_digests() ? row.job().digests().ends()
                                    : std::to_string(row.attempt()));
    return out.finish();
  }
  auto jobs = parts_of(id, row);
  for (uint32_t i = 0; i < jobs.count; ++i)
    if (auto job = get_task(view, jobs.at(i)))
      out.add(std::to_string(round_of_outcome(view, jobs.at(i), *job)));
  return out.finish();
}

uint32_t round_of_outcome(const table_view& view, const task_id& id,
                          const proto::TaskRow& row) {
  auto& notes = row.notes();
  auto is_same = !notes.last_end().empty() && has_ended(row.state())
                 && digest_of_end(view, id, row) == notes.last_end();
  return is_same ? notes.same_since() : row.round();
}

std::string digest_of_awaited(const table_view& view, const task_id& run,
                              const proto::TaskRow& row,
                              std::span<const uint32_t> places) {
  auto out = row.notes().awaited();
  for (auto place : places) {
    auto id = parts_of(run, row).at(place);
    auto job = get_task(view, id).value_or(proto::TaskRow{});
    out = extend_digest(out, work_behind(view, id, job));
  }
  return out;
}

void add_to_digests(const table_view& view, const task_id& piece,
                    proto::PieceDigests& out) {
  auto row = get_task(view, piece).value_or(proto::TaskRow{});
  list_digest digest;
  digest.add(out.ends());
  digest.add(row.piece_name());
  hash_outcome(view, piece, row, digest);
  out.set_ends(digest.finish());
  out.set_origins(extend_digest(out.origins(), work_behind(view, piece, row)));
}

} // namespace coppice
