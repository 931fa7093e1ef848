// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/spec_reader.hpp"

#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

using namespace row_codec;

namespace {

/// Total size of specs beyond which the cache is cleared.
constexpr size_t max_cached_bytes = size_t{16} << 20;

/// Returns a spec as it is stored. A damaged one is a failure of the view.
std::optional<proto::TaskSpec> read_submitted(const table_view& view,
                                              const task_id& id) {
  return get_message<proto::TaskSpec>(view, table::spec, task_key(id));
}

/// Gives a command the memory limits of its next attempt.
void set_attempt_memory(const proto::LeaseOutcome::Item& lease,
                        proto::ExecPayload& out) {
  if (lease.memory_bytes() > 0)
    out.mutable_limits()->set_memory_bytes(lease.memory_bytes());
  if (lease.ram_bytes() > 0)
    out.mutable_resources()->set_ram_bytes(lease.ram_bytes());
}

bool takes_source_files(const proto::TaskSpec& x) {
  return std::ranges::any_of(x.exec().files().inputs(),
                             &proto::FileInput::is_each);
}

/// Completes the spec of a piece. Its sources may change with each turn.
proto::TaskSpec with_sources(const table_view& view, const task_id& id,
                             proto::TaskSpec x) {
  if (takes_source_files(x))
    if (auto work = get_work(view, id); work.sources_size() > 0)
      give_sources(x, work.sources());
  return x;
}

} // namespace

std::optional<proto::TaskSpec> spec_reader::read(const table_view& view,
                                                 const task_id& id) {
  if (auto spec = read_submitted(view, id))
    return with_sources(view, id, std::move(*spec));
  if (auto piece = find_piece(view, id); piece.job)
    return with_sources(view, id, piece.job->piece(piece.number));
  auto row = get_task(view, id);
  return row && row->rank() > 0 ? read_submitted(view, gang_of(id, *row))
                                : std::nullopt;
}

const proto::TaskSpec*
spec_reader::describe_assignment(const table_view& view, const attempt_key& key,
                                 const proto::LeaseOutcome::Item& lease,
                                 proto::Assignment& out) {
  assign_ref(*out.mutable_ref(), key);
  if (lease.has_checkpoint())
    *out.mutable_checkpoint() = lease.checkpoint();
  out.set_reusable_from(lease.reusable_from());
  out.set_folders_from(lease.folders_from());
  auto encoded = get_spec(view, key.task);
  if (encoded && assigned_pattern_.match(*encoded)) {
    out.set_spec(encoded->data(), encoded->size());
    return &assigned_;
  }
  auto spec = read(view, key.task);
  if (!spec)
    return nullptr;
  assigned_ = std::move(*spec);
  if (assigned_.has_exec())
    set_attempt_memory(lease, *assigned_.mutable_exec());
  assigned_.SerializeToString(out.mutable_spec());
  assigned_pattern_ = encoded && !takes_source_files(assigned_)
                        ? spec_pattern{assigned_, out.spec()}
                        : spec_pattern{};
  if (assigned_.exec().resources().ram_bytes() > 0)
    out.set_may_regenerate(!lease.is_left_alone()
                           && assigned_.retry().attempts() != 1
                           && assigned_.retry().retry_on() != proto::RETRY_NEVER
                           && get_format(view) >= resume_format);
  return &assigned_;
}

void spec_reader::describe_piece(const table_view& view, const task_id& id,
                                 proto::TaskLease& out) {
  auto piece = find_piece(view, id);
  if (!piece.job)
    return;
  out.set_piece(piece.number);
  out.set_item(piece.job->item(piece.number));
}

spec_reader::found_piece spec_reader::find_piece(const table_view& view,
                                                 const task_id& id) {
  auto row = get_task(view, id);
  auto parent
    = row && is_piece(*row) ? get_parent(view, id, *row) : std::nullopt;
  if (!parent)
    return {};
  auto job = job_of(id, *row);
  // A job of a run that starts from scratch gets a new spec and new pieces.
  auto first = parts_of(job, *parent).first;
  found_piece out{nullptr, static_cast<uint32_t>(id.sequence - first.sequence)};
  const std::pair key{first, parent->spec_revision()};
  auto known = jobs_.find(key);
  if (known == jobs_.end()) {
    auto spec = read_submitted(view, job);
    if (!spec)
      return {};
    bytes_ += spec->ByteSizeLong();
    if (bytes_ > max_cached_bytes) {
      jobs_.clear();
      bytes_ = spec->ByteSizeLong();
    }
    known = jobs_.emplace(key, std::move(*spec)).first;
  }
  out.job = &known->second;
  return out;
}

proto::TaskSpec read_rules(const table_view& view, const task_id& id,
                           const proto::TaskRow& row) {
  auto job
    = is_piece(row) && !row.has_own_spec() ? job_of(id, row) : gang_of(id, row);
  auto encoded = get_spec(view, job);
  if (!encoded)
    return {};
  auto rules = peek_rules(*encoded);
  if (!rules)
    fail_row(view, table::spec, to_bytes(job));
  return rules.value_or(proto::TaskSpec{});
}

} // namespace coppice
