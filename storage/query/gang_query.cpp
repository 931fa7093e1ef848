// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/gang_query.hpp"

#include "runtime/lease/cause.hpp"
#include "runtime/task/retry_policy.hpp"
#include "storage/rows/gang_rows.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

void describe_rank_end(proto::Attempt x, proto::Gang::Rank& out) {
  out.set_node(x.node());
  out.set_state(is_move(x.reason()) ? proto::CANCELLED : x.outcome());
  if (x.outcome() == proto::SUCCEEDED || x.outcome() == proto::CANCELLED)
    return;
  x.clear_node();
  if (is_move(x.reason()))
    x.clear_output();
  out.set_cause(cause_in_attempt({}, x, describe_failure(x)).text());
}

/// Returns whether one rank has caused the end of an attempt. A missing output
/// is only noticed by the rank that ends last.
bool has_culprit(const proto::Attempt& x) {
  return x.has_deciding_rank() && x.error().code() != "missing_output";
}

} // namespace

void add_ranks(const table_view& view, const task_id& id,
               const proto::TaskRow& row, proto::Gang& out) {
  auto last = get_attempt(view, id, row.attempt()).value_or(proto::Attempt{});
  auto is_leased = row.state() == proto::LEASED;
  auto count
    = is_leased ? row.gang().nodes() : static_cast<uint32_t>(last.nodes_size());
  if (count == 0)
    return;
  if (row.gang().has_deciding_end() || has_culprit(last))
    out.set_deciding_rank(is_leased ? row.gang().deciding_rank()
                                    : last.deciding_rank());
  // The record of rank 0 has the outcome of the whole gang.
  if (has_culprit(last) && last.deciding_rank() > 0) {
    last.set_reason(proto::RANK_STOPPED);
    last.mutable_error()->set_message("it ended with the gang");
  }
  for (auto& rank : ranks_of(id, row, count)) {
    auto& x = *out.add_ranks();
    x.set_id(to_string(rank));
    x.set_state(proto::LEASED);
    if (auto ended = get_attempt(view, rank, row.attempt()))
      describe_rank_end(rank == id ? last : *ended, x);
    else if (auto own = get_task(view, rank))
      x.set_node(get_node(view, own->node()).value_or(proto::NodeRow{}).name());
  }
}

std::optional<proto::Cause>
cause_in_gang(const table_view& view, const task_id& id,
              const proto::TaskRow& row, const proto::Attempt& x) {
  auto number = x.deciding_rank();
  if (!has_culprit(x) || std::cmp_greater_equal(number, x.nodes_size()))
    return std::nullopt;
  auto ranks = ranks_of(id, row, number + 1);
  auto own = number < ranks.size()
               ? get_attempt(view, ranks[number], x.number())
               : std::nullopt;
  // The ranks get new rows when a change adds nodes.
  if (!own) {
    own = x;
    own->set_node(x.nodes(static_cast<int>(number)));
    own->clear_output();
  }
  auto out
    = cause_in_attempt(to_string(ranks.back()), *own, describe_failure(x));
  out.set_text("rank " + std::to_string(number) + ", " + out.text());
  out.set_path(to_string(id)
               + (number > 0 ? '/' + std::to_string(number) : ""));
  return out;
}

} // namespace coppice
