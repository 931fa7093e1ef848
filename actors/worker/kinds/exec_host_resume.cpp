// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that saves the files that commands resume from.

#include "actors/worker/kinds/exec_host.hpp"
#include "files/rank_parts.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/worker/folder_rules.hpp"

#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// A paused command resumes by itself after this long, unless the copying
/// thread renews the pause.
constexpr auto pause_timeout = 5s;

/// Returns a function that pauses or resumes a command. It renews a pause at
/// most once a second.
command_freezer holder_for(caf::actor_addr host, uint64_t id) {
  using clock = std::chrono::steady_clock;
  return [host = std::move(host), id,
          next = clock::time_point{}](bool is_held) mutable {
    if (is_held && clock::now() < next)
      return;
    next = is_held ? clock::now() + 1s : clock::time_point{};
    send_if_alive(host, hold_command{id, is_held});
  };
}

result<> record_saved_tree(resume_files::saved saved, transfer_done& out) {
  if (!saved)
    return saved.error();
  if (auto& x = saved.value()) {
    out.tree = std::move(x->tree);
    out.info = std::move(x->info);
  }
  return ok();
}

} // namespace

std::shared_ptr<resume_files> exec_host_state::saver_of(exec_attempt& x) const {
  if (!x.resume && !x.snapshots)
    x.snapshots = std::make_shared<resume_files>(context_of(x),
                                                 x.start.spec->exec().files());
  return x.resume ? x.resume : x.snapshots;
}

exec_host_state::transfer_work exec_host_state::copy_work(exec_attempt& x,
                                                          command_job job) {
  if (job == command_job::copy_failed && !x.steps.stores_parts())
    return [files = x.resume](auto& how, auto&, auto& out) {
      return record_saved_tree(files->save_failed(how), out);
    };
  if (job != command_job::copy_running)
    return [files = saver_of(x)](auto& how, auto&, auto& out) {
      return record_saved_tree(files->save_ended(how), out);
    };
  // A rank that has continued meanwhile is ahead of the others.
  auto deadline = x.steps.stores_parts() ? std::chrono::steady_clock::now()
                                             + command_steps::round_timeout
                                         : time_point::max();
  return [files = saver_of(x), deadline,
          poll = x.was_postponed ? nullptr : x.last_poll,
          hold = holder_for(self->address(), x.start.launch_id)](
           auto& how, auto&, auto& out) {
    auto saved = files->save_running(how, hold, {}, [&] {
      return out.is_postponed = (poll && poll->has_begun_write())
                                || std::chrono::steady_clock::now() > deadline;
    });
    return out.is_postponed ? result<>{ok()}
                            : record_saved_tree(std::move(saved), out);
  };
}

exec_host_state::transfer_work exec_host_state::snapshot_work(exec_attempt& x) {
  return [files = saver_of(x), from = x.large_checkpoint, kind = x.large_kind,
          hold = holder_for(self->address(), x.start.launch_id)](
           auto& how, auto&, auto& out) {
    return record_saved_tree(kind == large_checkpoint_kind::captured
                               ? files->save_captured(how, from)
                               : files->save_running(how, hold, from),
                             out);
  };
}

exec_host_state::transfer_work exec_host_state::part_work(const exec_attempt& x,
                                                          transfer_work save) {
  auto& exec = x.start.spec->exec();
  proto::CheckpointCommand known;
  *known.mutable_progress() = x.progress;
  known.set_keeps_last(resumes(exec));
  auto& info = *known.mutable_info();
  info.set_is_orderly(x.steps.is_orderly());
  info.set_needs_retry(resume_period(exec).count() == 0);
  if (x.output_at_checkpoint)
    info.set_output_bytes(*x.output_at_checkpoint);
  *info.mutable_earlier_inputs()
    = x.steps.record().began_with().earlier_inputs();
  return [known, blank = x.steps.part(), save = std::move(save)](
           const file_access& how, const attempt_context& at,
           transfer_done& out) -> result<> {
    COPPICE_TRY(save(how, at, out));
    if (!out.tree || !out.info)
      return ok();
    auto part = blank;
    part.set_tree(out.tree->id());
    out.tree.reset();
    part.set_digest(out.info->digest());
    part.set_written_ms(out.info->written_ms());
    auto own = known;
    own.mutable_info()->MergeFrom(*out.info);
    if (at.rank == 0u)
      part.set_checkpoint(own.SerializeAsString());
    auto is_new = COPPICE_TRY(attach_checkpoint_part(how, at, std::move(part)));
    out.round.set_step(is_new.has_value() ? proto::CopyRound::DONE
                                          : proto::CopyRound::STORED);
    out.round.set_is_new(is_new.value_or(false));
    return ok();
  };
}

void exec_host_state::perform(exec_attempt& x, command_actions::pause& what) {
  if (what.is_paused || x.is_paused)
    on_hold(x, what.is_paused);
}

void exec_host_state::perform(exec_attempt& x, command_actions::check_fit&) {
  auto id = x.start.launch_id;
  auto how = access_for(nullptr);
  how.uploader.set_product(std::string{effective_product(*x.start.spec)});
  auto check = [id, host = self->address(), how, files = x.resume] {
    auto fits = files->check_fit(how);
    send_if_alive(
      host, fit_checked{id, fits ? std::nullopt : std::optional{fits.error()}});
  };
  if (!run_in_own_thread(check))
    self->send(self, fit_checked{id, no_thread_for_files()});
}

void exec_host_state::perform(exec_attempt& x, command_actions::poll_files&) {
  auto id = x.start.launch_id;
  if (!x.poll)
    x.poll = std::make_shared<restart_poll>(
      context_of(x), x.start.spec->exec().files(), x.process.pid());
  auto run = [id, host = self->address(), poll = x.poll] {
    auto busy = poll->find_busy();
    send_if_alive(host, files_polled{id, std::move(busy),
                                     std::make_shared<restart_poll>(*poll)});
  };
  if (!options.threads || !file_threads.run(run))
    run();
}

void exec_host_state::on_excludes(exec_attempt& x, proto::TaskFiles files) {
  x.new_excludes = std::move(files);
  if (x.steps.phase() < command_phase::launching)
    return;
  use_new_excludes(x);
  if (x.steps.has_end())
    return;
  x.steps.on_excludes_changed(step);
  if (auto done = publish_snapshot_rules(x); !done)
    note_in_log(x, "'coppice checkpoint' keeps the old --exclude: "
                     + done.error().message);
}

void exec_host_state::use_new_excludes(exec_attempt& x) {
  if (!x.new_excludes)
    return;
  x.start.spec = with_excludes(*x.start.spec, *x.new_excludes);
  x.new_excludes.reset();
  x.has_changed_excludes = true;
  // Threads may be using the old ones.
  x.snapshots = nullptr;
  if (x.resume)
    x.resume = std::make_shared<resume_files>(
      context_of(x), x.start.spec->exec().files(),
      x.steps.record().initial_digest());
}

void exec_host_state::on_hold(exec_attempt& x, bool is_held) {
  if (x.steps.has_end() || !x.process.can_pause())
    return;
  pause_command order;
  order.pause.set_id(x.start.launch_id);
  if (is_held)
    order.pause.set_ms(std::chrono::milliseconds{pause_timeout}.count());
  self->send(options.launcher, std::move(order));
  x.steps.on_pause(step, is_held);
  // Report the pause as a transfer, so that a long pause does not count as a
  // stall.
  if (std::exchange(x.is_paused, is_held))
    say(x, run_transfers{is_held ? "paused while its files are copied" : ""});
}

} // namespace coppice
