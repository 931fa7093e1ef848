// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the FLOW_SCHEDULER that reads the files for turns in threads, and
// proposes the turns of pieces.

#include "actors/replies.hpp"
#include "actors/tasks/flow_scheduler.hpp"
#include "planning/runs/turn_files.hpp"
#include "planning/runs/turn_notes.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"

#include <chrono>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_parallel_gathers = 4;

constexpr auto gather_warning_interval = std::chrono::minutes{1};

inputs_gathered read_files_for(const file_access& how, file_turns x) {
  auto* job = std::get_if<job_turn>(&x);
  auto done
    = job ? gather_turn(how, *job) : add_keys(how, std::get<piece_batch>(x));
  return {std::move(x), done ? std::nullopt : std::optional{done.error()}};
}

} // namespace

void flow_scheduler_state::gather() {
  while (gathering < max_parallel_gathers && !ungathered.empty()) {
    if (!line)
      line.emplace(self->system(), front, file_access{});
    auto turns = std::make_shared<file_turns>(std::move(ungathered.front()));
    ungathered.pop_front();
    ++gathering;
    auto run = [turns, how = line->access(), to = self->address()] {
      send_if_alive(to, read_files_for(how, std::move(*turns)));
    };
    if (!run_in_own_thread(run))
      self->send(self,
                 inputs_gathered{std::move(*turns), no_thread_for_files()});
  }
}

void flow_scheduler_state::on_gathered(inputs_gathered& x) {
  --gathering;
  gather();
  std::visit([&](auto& turns) { continue_with(std::move(turns), x.failure); },
             x.turns);
}

void flow_scheduler_state::continue_with(job_turn x,
                                         std::optional<error> failure) {
  if (!failure)
    if (auto read = store->read(
          [&](const table_view& view, uint64_t) { complete_turn(view, x); });
        !read)
      failure = read.error();
  if (!failure)
    return propose(std::vector{std::move(x)}, {});
  warn_of_gather(x.run, *failure);
  settled({x}, {}, refusal(*failure));
}

void flow_scheduler_state::continue_with(piece_batch x,
                                         std::optional<error> failure) {
  piece_batch asked{x.run, x.job};
  asked.command.set_round(x.command.round());
  auto command = failure
                   ? result<proto::Command>{*failure}
                   : store->read([&](const table_view& view, uint64_t) {
                       return planner.pieces().complete(view, std::move(x));
                     });
  if (!command) {
    warn_of_gather(asked.run, command.error());
    return settled(asked, {});
  }
  // No deadline: the STATE_REPLICATOR is in this process.
  self->request(replicator, caf::infinite, std::move(command.value()))
    .then(
      [this, asked](const proto::Outcome& outcome) {
        // Clients may wait for the ends of these pieces, or of their job.
        self->send(tracker, atom::review::value);
        if (outcome.ready_size() > 0)
          self->send(scheduler, ready_after(outcome));
        settled(asked, outcome);
      },
      [this, asked](const caf::error&) { settled(asked, {}); });
}

void flow_scheduler_state::settled(const piece_batch& x,
                                   const proto::Outcome& outcome) {
  run_news refused;
  if (!planner.pieces().answered(x.job, x.command.round(), outcome))
    refused.items.emplace_back(x.run, x.job.sequence);
  look_again(std::move(refused));
  schedule_review();
}

void flow_scheduler_state::warn_of_gather(const task_id& run,
                                          const error& why) {
  if (auto now = self->clock().now(); now >= next_gather_warning) {
    next_gather_warning = now + gather_warning_interval;
    log::warn("{} cannot gather the inputs of a job of {} and tries again: {}",
              group, to_string(run), why.message);
  }
}

} // namespace coppice
