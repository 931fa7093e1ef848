// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that saves the files that commands resume from.

#include "actors/worker/kinds/exec_host.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

/// A pause ends by itself after this long, unless the copy has got further.
constexpr auto hold_lease = 5s;

/// Returns a holder that passes on a pause at most once a second.
command_holder holder_for(caf::actor_addr host, uint64_t id) {
  using clock = std::chrono::steady_clock;
  return [host = std::move(host), id,
          next = clock::time_point{}](bool is_held) mutable {
    if (is_held && clock::now() < next)
      return;
    next = is_held ? clock::now() + 1s : clock::time_point{};
    send_if_alive(host, hold_command{id, is_held});
  };
}

result<> pass_tree(resume_files::saved tree, transfer_done& out) {
  if (!tree)
    return tree.error();
  out.tree = std::move(tree.value());
  return ok();
}

} // namespace

void exec_host_state::tend_copies(exec_attempt& x, time_point now) {
  if (x.end || x.is_stopped())
    return;
  if (now >= x.resume->check_at)
    check_fit(x);
  show_trouble(x);
  if (now < x.resume->due_at || x.transfer)
    return;
  begin_transfer(x, transfer_kind::checkpoint,
                 [files = x.resume->files,
                  hold = holder_for(self->address(), x.start.launch_id)](
                   auto& how, auto&, auto& out) {
                   return pass_tree(files->save_running(how, hold), out);
                 });
}

void exec_host_state::check_fit(exec_attempt& x) {
  x.resume->check_at = time_point::max();
  auto id = x.start.launch_id;
  auto check = [id, host = self->address(), how = access_for(nullptr),
                files = x.resume->files] {
    auto fits = files->check_fit(how);
    send_if_alive(
      host, fit_checked{id, fits ? std::nullopt : std::optional{fits.error()}});
  };
  if (!run_in_own_thread(check))
    on_fit_checked({id, no_thread_for_files()});
}

void exec_host_state::on_fit_checked(const fit_checked& said) {
  auto* x = find(said.id);
  if (!x)
    return;
  if (said.failure && may_pass(*said.failure)) {
    x->resume->check_at = self->clock().now() + 2s;
    return;
  }
  // Only a copy shows that the store is full.
  auto& last = x->resume->failure;
  auto& why = last && last->code == ec::storage_failure ? last : said.failure;
  if (why)
    report_unsaved(*x, why->message);
  else
    say(*x, run_may_stop{});
}

void exec_host_state::on_hold(const hold_command& what) {
  auto* x = find(what.id);
  if (!x || x->end || !x->process.can_pause())
    return;
  pause_command order;
  order.pause.set_id(what.id);
  if (what.is_held)
    order.pause.set_ms(std::chrono::milliseconds{hold_lease}.count());
  self->send(options.launcher, std::move(order));
  // A long pause is no stall.
  if (std::exchange(x->resume->is_held, what.is_held))
    say(*x,
        run_transfers{what.is_held ? "paused while its files are copied" : ""});
}

void exec_host_state::note_copy(exec_attempt& x, const transfer_done& done) {
  auto& copies = *x.resume;
  auto now = self->clock().now();
  auto period = resume_period(x.start.spec->exec());
  copies.due_at = now + period;
  copies.has_copy |= done.tree.has_value();
  copies.failure = done.failure;
  if (!done.failure && copies.has_copy)
    copies.current_at = now;
  if (!done.failure && !copies.has_copy && copies.is_last)
    report_unsaved(x, "the command has written none of its --resume files");
}

void exec_host_state::owe_last_copy(exec_attempt& x,
                                    const proto::CommandExited& how) {
  if (x.is_killed || (!x.is_stopped() && !how.stopped()))
    return;
  if (how.exceeded_ram())
    return report_unsaved(x,
                          "the command ran out of memory before it had ended");
  if (how.was_killed())
    return report_unsaved(x,
                          "the command did not end within its --stop-timeout");
  x.resume->is_owed = true;
  if (x.transfer)
    *x.cancel = true;
}

void exec_host_state::store_last_copy(exec_attempt& x) {
  x.resume->is_owed = false;
  x.resume->is_last = true;
  begin_transfer(x, transfer_kind::checkpoint,
                 [files = x.resume->files](auto& how, auto&, auto& out) {
                   return pass_tree(files->save_ended(how), out);
                 });
}

std::string exec_host_state::describe_overdue(const exec_attempt& x) const {
  auto longest = 3 * resume_period(x.start.spec->exec());
  if (!x.resume || x.end || x.resume->due_at == time_point::max()
      || self->clock().now() < x.resume->current_at + longest)
    return {};
  auto is_slow = self->clock().now() > x.resume->due_at + longest / 3 + 1s;
  auto why = x.resume->failure ? x.resume->failure->message
             : x.resume->has_copy || is_slow
               ? "a copy is taking that long"
               : "the command has written none of them";
  return "has had no copy of its --resume files for over "
         + format_duration(longest) + ": " + clean_utf8(why, 1'024);
}

} // namespace coppice
