// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/activity.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/atom.hpp>

#include <algorithm>
#include <typeinfo>
#include <utility>

namespace coppice {

namespace {

/// Watching and tracing end this long after the last request.
constexpr auto look_time = std::chrono::seconds{3};

/// Maximum number of traced messages kept between two requests.
constexpr size_t most_traced = 10'000;

constexpr auto relaxed = std::memory_order_relaxed;

int64_t to_ticks(activity_board::clock::time_point x) {
  return x.time_since_epoch().count();
}

} // namespace

void activity::begin(const caf::type_erased_tuple& x) {
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  handled.store(handled.load(relaxed) + 1, relaxed);
  type.store(x.empty() ? nullptr : x.type(0).second, relaxed);
  since_ns.store(time.tv_sec * std::nano::den + time.tv_nsec, relaxed);
}

activity_board& activities() {
  // Never destroyed, because actors outlive static variables.
  static auto* all = new activity_board;
  return *all;
}

// -- for actors ---------------------------------------------------------------

activity_ptr activity_board::enter(caf::actor_id who) {
  auto x = std::make_shared<activity>();
  std::lock_guard guard{mutex_};
  all_[who] = x;
  return x;
}

void activity_board::leave(caf::actor_id who) {
  std::lock_guard guard{mutex_};
  all_.erase(who);
}

activity_board::visit
activity_board::begin(activity& who, const caf::actor_control_block& self,
                      const caf::mailbox_element& x) {
  visit out{clock::now(), std::nullopt};
  if (to_ticks(out.begun) > watched_until_.load(relaxed))
    watched_.store(false, relaxed); // The watcher is gone.
  who.since_ns.store(to_ticks(out.begun), relaxed);
  who.now.store(lasting_name(x.content()), std::memory_order_release);
  if (to_ticks(out.begun) <= traced_until_.load(relaxed))
    out.traced = trace_of(self, x);
  if (out.traced)
    out.traced->set_to(who.name.load(relaxed));
  return out;
}

std::optional<proto::TracedMessage>
activity_board::trace_of(const caf::actor_control_block& self,
                         const caf::mailbox_element& x) const {
  std::unique_lock guard{mutex_};
  auto wanted = filter_;
  guard.unlock();
  auto& content = x.content();
  auto is_local = x.sender && x.sender->node() == self.node();
  auto is_sent = wanted.actor != 0 && self.id() != wanted.actor;
  auto is_tick = (!x.sender || x.sender.get() == &self) && !content.empty()
                 && content.match_element<caf::atom_value>(0);
  if ((is_sent && !(is_local && x.sender->id() == wanted.actor))
      || (is_tick && wanted.without_ticks)
      || (wanted.task && !mentions(content, *wanted.task)))
    return std::nullopt;
  proto::TracedMessage out;
  out.set_text(describe_message(content));
  out.set_sent(is_sent);
  if (x.sender)
    out.set_from(name_of(*x.sender, is_local));
  return out;
}

void activity_board::name_peer(const caf::node_id& process, std::string name) {
  // Each start of a node is another process.
  constexpr size_t max_peers = 50'000;
  const std::lock_guard guard{mutex_};
  if (peers_.size() >= max_peers)
    peers_.erase(peers_.begin());
  peers_[process] = std::move(name);
}

void activity_board::end(activity& who, visit x, uint64_t waiting) {
  using namespace std::chrono;
  auto took = nanoseconds{clock::now() - x.begun};
  who.now.store(nullptr, relaxed);
  who.waiting.store(waiting, relaxed);
  who.busy_ns.store(
    who.busy_ns.load(relaxed) + static_cast<uint64_t>(took.count()), relaxed);
  if (!x.traced)
    return;
  auto begun = system_clock::now() - took;
  x.traced->set_at_ms(
    duration_cast<milliseconds>(begun.time_since_epoch()).count());
  x.traced->set_took_us(static_cast<uint64_t>(took.count()) / 1'000);
  std::lock_guard guard{mutex_};
  if (messages_.size() >= most_traced)
    messages_.pop_front();
  x.traced->set_number(++last_number_);
  messages_.push_back(std::move(*x.traced));
}

// -- for monitoring -----------------------------------------------------------

void activity_board::watch() {
  watched_until_.store(to_ticks(clock::now() + look_time), relaxed);
  watched_.store(true, relaxed);
}

activity_ptr activity_board::find(caf::actor_id who) const {
  std::lock_guard guard{mutex_};
  auto i = all_.find(who);
  return i == all_.end() ? nullptr : i->second;
}

std::string activity_board::name_of(const caf::actor_control_block& sender,
                                    bool is_local) const {
  const std::lock_guard guard{mutex_};
  if (!is_local) {
    auto peer = peers_.find(sender.node());
    return peer == peers_.end() ? "a client" : peer->second;
  }
  auto i = all_.find(sender.id());
  return i == all_.end() ? "" : i->second->name.load(relaxed);
}

void activity_board::describe(caf::actor_id who, proto::TreePart& x) const {
  auto known = find(who);
  if (!known)
    return;
  auto now = to_ticks(clock::now());
  auto to_us = [](auto ns) { return static_cast<uint64_t>(ns) / 1'000; };
  x.set_at_us(to_us(now));
  x.set_handled(known->handled.load(relaxed));
  x.set_busy_us(to_us(known->busy_ns.load(relaxed)));
  if (is_watched())
    x.set_mailbox(known->waiting.load(relaxed));
  auto since = known->since_ns.load(relaxed);
  if (since == 0)
    return;
  auto* kind = known->now.load(std::memory_order_acquire);
  auto* type = known->type.load(relaxed);
  x.set_now(kind != nullptr   ? *kind
            : type != nullptr ? type_name(*type)
                              : "a message");
  x.set_now_us(to_us(std::max<int64_t>(0, now - since)));
}

std::vector<proto::TracedMessage>
activity_board::trace(const trace_filter& wanted, uint64_t after) {
  watch();
  std::lock_guard guard{mutex_};
  auto now = clock::now();
  auto is_over
    = to_ticks(now) > traced_until_.exchange(to_ticks(now + look_time));
  // Drop what an abandoned trace of another client has left behind.
  if (std::exchange(filter_, wanted) != wanted || is_over)
    messages_.clear();
  std::erase_if(messages_, [&](auto& x) { return x.number() <= after; });
  return {messages_.begin(), messages_.end()};
}

} // namespace coppice
