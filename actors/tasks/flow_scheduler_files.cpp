// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the FLOW_SCHEDULER that gives jobs the outputs of earlier ones.

#include "actors/replies.hpp"
#include "actors/tasks/flow_scheduler.hpp"
#include "files/task_outputs.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "storage/rows/task_tables.hpp"

#include <chrono>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_parallel_gathers = 4;

constexpr auto gather_warning_interval = std::chrono::minutes{1};

inputs_gathered gather_job_inputs(const file_access& how, job_turn x) {
  proto::TaskSpec spec;
  spec.ParseFromString(x.spec);
  auto done = gather_inputs(how, spec);
  x.spec = spec.SerializeAsString();
  return {std::move(x), done ? std::nullopt : std::optional{done.error()}};
}

/// Returns whether a job's previous execution used other input files, which
/// makes its saved progress invalid.
bool has_other_files(const table_view& view, const job_turn& x) {
  auto run = get_task(view, x.run);
  if (!run)
    return false;
  auto job = parts_of(x.run, *run).at(x.turn.job());
  return get_task(view, job) && has_other_work(view, job, x.spec);
}

} // namespace

void flow_scheduler_state::gather() {
  while (gathering < max_parallel_gathers && !ungathered.empty()) {
    if (!line)
      line.emplace(self->system(), front, file_access{});
    auto turn = std::move(ungathered.front());
    ungathered.pop_front();
    turn.awaits_outputs = false;
    ++gathering;
    auto run = [turn, how = line->access(), to = self->address()] {
      send_if_alive(to, gather_job_inputs(how, turn));
    };
    if (!run_in_own_thread(run))
      self->send(self, inputs_gathered{turn, no_thread_for_files()});
  }
}

void flow_scheduler_state::on_gathered(inputs_gathered& x) {
  --gathering;
  gather();
  auto& turn = x.turn;
  auto differs = store->read([&](const table_view& view, uint64_t) {
    return !x.failure && has_other_files(view, turn);
  });
  if (!differs || (x.failure && may_pass(*x.failure))) {
    auto& why = differs ? *x.failure : differs.error();
    if (auto now = self->clock().now(); now >= next_gather_warning) {
      next_gather_warning = now + gather_warning_interval;
      log::warn(
        "{} cannot gather the inputs of a job of {} and tries again: {}", group,
        to_string(turn.run), why.message);
    }
    return settled({turn}, {}, refusal(why));
  }
  if (x.failure) {
    refuse(turn.turn, "input " + x.failure->message);
    turn.spec.clear();
  } else if (differs.value()) {
    turn.turn.set_anew(true);
  }
  propose(std::vector{std::move(turn)}, {});
}

} // namespace coppice
