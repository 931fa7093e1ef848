// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/file_collector.hpp"

#include "files/bucket_cleaner.hpp"
#include "files/collector.hpp"
#include "files/store_state.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr auto first_mark_retry_delay = std::chrono::milliseconds{50};

std::chrono::milliseconds collection_interval(const file_policy& x) {
  return std::min<std::chrono::milliseconds>(x.grace / 5,
                                             std::chrono::minutes{2});
}

/// Writes this cluster's ownership marker to each bucket. The bucket for new
/// chunks comes first, because uploads wait for its marker.
result<> mark_all_buckets(const file_access& how, const file_options& x) {
  auto is_current = [&](const proto::Bucket& y) {
    auto& z = x.policy.bucket;
    return z && y.endpoint() == z->endpoint() && y.name() == z->name()
           && y.prefix() == z->prefix() && y.folder() == z->folder();
  };
  // Reading the store's state registers the bucket if it is new.
  if (x.policy.bucket && *x.awaits_mark)
    if (auto state = read_store(how); !state && may_pass(state.error()))
      return state.error();
  auto done = mark_buckets(how, x.policy.grace, is_current);
  if (!how.is_cancelled())
    report_upload_outcome(*x.troubles, done);
  // After `not_leader`, keep uploads waiting: the next round retries soon.
  if (done || done.error().code != ec::not_leader)
    *x.awaits_mark = false;
  // Ignore failures for former buckets, which may no longer exist.
  std::ignore = mark_buckets(how, x.policy.grace, std::not_fn(is_current));
  return done;
}

} // namespace

file_collector_state::~file_collector_state() {
  options.troubles->set_of(name, {});
  report_upload_outcome(*options.troubles, ok());
}

void file_collector_state::on_tick() {
  auto collects = !*options.awaits_mark;
  auto run = [how = line->access(), x = options, collects, to = self->address(),
              cleans = collects && self->clock().now() >= clean_at] {
    auto marked = mark_all_buckets(how, x);
    auto done = collects ? collect_files(how) : ok();
    if (done)
      done = marked && cleans ? clean_buckets(how, x.cleans_restored) : marked;
    auto is_conflict = !done && done.error().code == ec::conflict;
    send_if_alive(to, collection_round_done{done ? "" : done.error().message,
                                            done && cleans, is_conflict});
  };
  if (run_in_own_thread(run))
    return;
  *options.awaits_mark = false;
  on_done({no_thread_for_files().message});
}

void file_collector_state::on_done(const collection_round_done& x) {
  if (*options.awaits_mark)
    return self->delayed_send(self, first_mark_retry_delay, atom::tick::value);
  self->delayed_send(self, collection_interval(options.policy),
                     atom::tick::value);
  if (x.has_cleaned)
    clean_at = self->clock().now() + options.policy.grace / 5;
  if (x.is_conflict) // Check again in the next round.
    clean_at = {};
  if (x.is_conflict || x.has_cleaned)
    options.troubles->set_of(name, x.is_conflict ? x.trouble : "");
  if (!x.trouble.empty() && x.trouble != trouble
      && !(x.is_conflict && has_conflict))
    log::warn("{} cannot remove unused files, and tries again: {}", name,
              x.trouble);
  trouble = x.trouble;
  has_conflict = x.is_conflict;
}

file_collector_impl::behavior_type
file_collector(observed_pointer<file_collector_impl, file_collector_state> self,
               file_options options, const api_actor& front) {
  auto& state = self->state;
  state.options = std::move(options);
  state.line.emplace(self->system(), front,
                     file_access{{}, state.options.keys});
  if (*state.options.awaits_mark)
    self->send(self, atom::tick::value);
  else
    state.on_done({});
  self->tell = [self] { return self->state.trouble; };
  return {
    [self](atom::tick) { self->state.on_tick(); },
    [self](const collection_round_done& x) { self->state.on_done(x); },
  };
}

} // namespace coppice
