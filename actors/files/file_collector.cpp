// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/file_collector.hpp"

#include "files/collector.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace coppice {

namespace {

std::chrono::milliseconds round_pause(const file_policy& x) {
  return std::min<std::chrono::milliseconds>(x.grace / 5,
                                             std::chrono::minutes{10});
}

} // namespace

void file_collector_state::on_tick() {
  auto run = [how = line->access(), cleans = self->clock().now() >= clean_at,
              former_too = options.cleans_restored, to = self->address()] {
    auto done = collect_files(how);
    if (done && cleans)
      done = clean_buckets(how, former_too);
    send_if_alive(to,
                  round_done{done ? "" : done.error().message, done && cleans});
  };
  if (!run_in_own_thread(run))
    on_done({no_thread_for_files().message});
}

void file_collector_state::on_done(const round_done& x) {
  self->delayed_send(self, round_pause(options.policy), atom::tick::value);
  if (x.has_cleaned)
    clean_at = self->clock().now() + options.policy.grace / 5;
  if (std::exchange(trouble, x.trouble) != x.trouble && !trouble.empty())
    log::warn("{} cannot remove unused files, and tries again: {}", name,
              trouble);
}

file_collector_impl::behavior_type
file_collector(observed_pointer<file_collector_impl, file_collector_state> self,
               file_options options, const api_actor& front) {
  auto& state = self->state;
  state.options = std::move(options);
  state.line.emplace(self->system(), front,
                     file_access{{}, state.options.keys});
  state.on_done({});
  self->tell = [self] { return self->state.trouble; };
  return {
    [self](atom::tick) { self->state.on_tick(); },
    [self](const round_done& x) { self->state.on_done(x); },
  };
}

} // namespace coppice
