// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/reusable_work.hpp"

#include "runtime/spec/task_files.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

uint32_t first_reusable_attempt(const table_view& view, const task_id& id,
                                const proto::TaskRow& row) {
  auto head = get_checkpoint(view, id);
  auto files = get_task_files(view, id);
  return std::max(
    {row.discarded_until() + 1, row.numbered_after() + 1,
     head ? head->attempt() : 0,
     files.outputs_attempt() + (files.outputs_removed() ? 1 : 0)});
}

std::vector<std::string> nodes_with_work(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row) {
  auto is_leased = row.state() == proto::LEASED;
  auto last = get_attempt(view, id, row.attempt() - (is_leased ? 1 : 0));
  if (!last || std::cmp_not_equal(last->nodes_size(), row.gang().nodes())
      || last->number() < first_reusable_attempt(view, id, row)
      || get_format(view) < safe_defaults_format)
    return {};
  auto is_lost = last->reason() == proto::NODE_GONE
                 || last->reason() == proto::LEASE_EXPIRED;
  auto spec = is_lost ? spec_reader{}.read(view, id) : std::nullopt;
  if (!last->has_unsaved_work() && !(spec && resumes(spec->exec())))
    return {};
  return {last->nodes().begin(), last->nodes().end()};
}

bool is_usable_offer(const table_view& view, const proto::TaskRow& row,
                     const proto::WorkOffer& offer, std::string_view node) {
  auto id = to_attempt_key(offer.id(), offer.attempt()).task;
  if (row.state() != proto::WAITING || row.has_job() || is_in_gang(row)
      || row.due_ms() == never_due_ms
      || (offer.has_command() && offer.attempt() <= row.outdated_until())
      || offer.attempt() < first_reusable_attempt(view, id, row))
    return false;
  auto ended = get_attempt(view, id, offer.attempt());
  if (!ended || ended->node() != node)
    return false;
  auto why = ended->reason();
  if (why == proto::NODE_GONE || why == proto::LEASE_EXPIRED)
    return true;
  // An assignment that counts as lost may only have been late.
  if (offer.has_command())
    return why == proto::NEVER_STARTED
           && get_format(view) >= lasting_changes_format;
  return why == proto::NODE_STOPPED || ended->has_unsaved_work();
}

} // namespace coppice
