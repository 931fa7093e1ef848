// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that saves the files that commands resume from.

#include "actors/worker/kinds/exec_host.hpp"
#include "runtime/os/own_thread.hpp"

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

result<> record_saved_tree(resume_files::saved saved, const resume_files& files,
                           transfer_done& out) {
  if (!saved)
    return saved.error();
  out.omits_outputs = !files.outputs_failure().empty();
  if (!saved.value())
    return ok();
  out.tree = std::move(saved.value()->tree);
  out.info = std::move(saved.value()->info);
  if (out.omits_outputs)
    out.notes.push_back(
      "warning: the checkpoint has its restart files, but not its outputs: "
      + files.outputs_failure());
  return ok();
}

} // namespace

exec_host_state::transfer_work exec_host_state::copy_work(const exec_attempt& x,
                                                          command_job job) {
  if (job == command_job::copy_failed)
    return [files = x.resume](auto& how, auto&, auto& out) {
      return record_saved_tree(files->save_failed(how), *files, out);
    };
  if (job == command_job::copy_stopped)
    return [files = x.resume](auto& how, auto&, auto& out) {
      return record_saved_tree(files->save_ended(how), *files, out);
    };
  return
    [files = x.resume, hold = holder_for(self->address(), x.start.launch_id)](
      auto& how, auto&, auto& out) {
      return record_saved_tree(files->save_running(how, hold), *files, out);
    };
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
    send_if_alive(host, files_polled{id, poll->find_busy()});
  };
  if (!options.threads || !file_threads.run(run))
    run();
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
