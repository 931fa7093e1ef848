// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the STATE_REPLICATOR that applies committed entries.

#include "actors/group/state_replicator.hpp"
#include "actors/replies.hpp"
#include "runtime/os/log.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/state_machine/state_machine.hpp"

#include <utility>

namespace coppice {

namespace {

/// Maximum bytes applied at once; readers wait meanwhile.
constexpr size_t apply_bytes = size_t{1} << 20;

} // namespace

result<> state_replicator_state::apply_committed() {
  for (;;) {
    if (backlog.empty()) {
      backlog = COPPICE_TRY(member->next_committed(apply_bytes));
      if (backlog.empty())
        return ok();
    }
    COPPICE_TRY(apply(backlog));
    member->applied(backlog.back().index);
    backlog.clear();
  }
}

result<> state_replicator_state::apply(const std::vector<committed_entry>& xs) {
  answers out;
  int64_t state_ms = 0;
  auto done = store->apply(
    [&](table_view& view) {
      for (auto& x : xs) {
        apply_entry(view, x, out);
        if (x.entry.type == entry_type::configuration)
          roster_changed = true;
        if (x.entry.type == entry_type::format && get_format(view) != format)
          take_format(get_format(view));
      }
      state_ms = get_time(view).state_ms;
    },
    member->position_at(xs.back().index));
  if (!done) {
    // The entries are committed, but their outcomes may have been computed from
    // damaged tables.
    for (auto& [answer, outcome] : out)
      answer.deliver(caf::make_error(caf::sec::runtime_error));
    return done.error();
  }
  store->clock().reached(state_ms, self->clock().now());
  tell_flows(out);
  for (auto& [answer, outcome] : out)
    answer.deliver(std::move(outcome));
  answer_barriers(xs.back().index);
  return ok();
}

void state_replicator_state::tell_flows(const answers& xs) {
  run_news news;
  for (auto& [answer, outcome] : xs)
    for (auto& x : outcome.runs())
      if (x.pieces().empty())
        news.items.emplace_back(from_ref(x.run()), x.job());
      else
        news.pieces.push_back(x);
  if (flows && !(news.items.empty() && news.pieces.empty()))
    self->send(flows, std::move(news));
}

void state_replicator_state::take_format(uint32_t x) {
  format = x;
  roster_changed = true;
  if (auto done = log_disk->follow_tables(format); !done)
    log::warn("{} keeps the older format of its log until its next start: {}",
              options.group, to_string(done.error()));
}

void state_replicator_state::apply_entry(table_view& view,
                                         const committed_entry& x,
                                         answers& out) {
  while (!flights.empty() && flights.front().where.index < x.index)
    flights.pop_front();
  auto ours = !flights.empty() && flights.front().where.index == x.index
              && flights.front().where.term == x.entry.term;
  if (!ours) {
    if (auto entry = state_machine::apply(view, x))
      note_roster(*entry);
    return;
  }
  auto& own = flights.front();
  auto outcomes = state_machine::apply(view, x.index, own.entry);
  note_roster(own.entry);
  for (size_t i = 0; i < outcomes.size() && i < own.answers.size(); ++i)
    out.emplace_back(std::move(own.answers[i]), std::move(outcomes[i]));
  flights.pop_front();
}

} // namespace coppice
