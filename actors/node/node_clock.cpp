// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_clock.hpp"

#include <pthread.h>

#include <utility>

namespace coppice {

node_clock::node_clock(wrapper around)
  : thread_([this, f = std::move(around)] { run(f); }) {
  // nop
}

node_clock::~node_clock() {
  stop();
}

void node_clock::stop() {
  change([&] { has_stopped_ = true; });
  changed_.notify_one();
  if (thread_.joinable())
    thread_.join();
  cancel_all();
}

// NOLINTBEGIN(bugprone-parent-virtual-call): they bypass the parent's queue.

void node_clock::set_ordinary_timeout(time_point t, caf::abstract_actor* self,
                                      caf::atom_value type, uint64_t id) {
  change([&] { super::set_ordinary_timeout(t, self, type, id); });
}

void node_clock::set_multi_timeout(time_point t, caf::abstract_actor* self,
                                   caf::atom_value type, uint64_t id) {
  change([&] { super::set_multi_timeout(t, self, type, id); });
}

void node_clock::set_request_timeout(time_point t, caf::abstract_actor* self,
                                     caf::message_id id) {
  change([&] { super::set_request_timeout(t, self, id); });
}

void node_clock::cancel_ordinary_timeout(caf::abstract_actor* self,
                                         caf::atom_value type) {
  change([&] { super::cancel_ordinary_timeout(self, type); });
}

void node_clock::cancel_request_timeout(caf::abstract_actor* self,
                                        caf::message_id id) {
  change([&] { super::cancel_request_timeout(self, id); });
}

void node_clock::cancel_timeouts(caf::abstract_actor* self) {
  change([&] { super::cancel_timeouts(self); });
}

void node_clock::schedule_message(time_point t, caf::strong_actor_ptr receiver,
                                  caf::mailbox_element_ptr content) {
  change([&] {
    super::schedule_message(t, std::move(receiver), std::move(content));
  });
}

void node_clock::schedule_message(time_point t, caf::group target,
                                  caf::strong_actor_ptr sender,
                                  caf::message content) {
  change([&] {
    super::schedule_message(t, std::move(target), std::move(sender),
                            std::move(content));
  });
}

// NOLINTEND(bugprone-parent-virtual-call)

void node_clock::cancel_all() {
  schedule_map dropped;
  std::lock_guard guard{lock_};
  actor_lookup_.clear();
  schedule_.swap(dropped);
}

void node_clock::change(const std::function<void()>& fun) {
  std::unique_lock guard{lock_};
  if (!has_stopped_)
    fun();
  if (schedule_.empty() || schedule_.begin()->first >= wakes_at_)
    return;
  wakes_at_ = {};
  guard.unlock();
  changed_.notify_one();
}

void node_clock::run(const wrapper& around) {
  ::pthread_setname_np(::pthread_self(), "node_clock");
  for (std::unique_lock guard{lock_}; !has_stopped_;) {
    auto next = schedule_.empty() ? now() + std::chrono::hours{1}
                                  : schedule_.begin()->first;
    wakes_at_ = next;
    if (next > now() || schedule_.empty()) {
      changed_.wait_until(guard, next);
      continue;
    }
    guard.unlock();
    around([this] { send_due(); });
    guard.lock();
  }
}

void node_clock::send_due() {
  auto until = now();
  std::unique_lock guard{lock_};
  while (!schedule_.empty() && schedule_.begin()->first <= until) {
    auto due = std::move(schedule_.extract(schedule_.begin()).mapped());
    if (due->backlink != actor_lookup_.end())
      actor_lookup_.erase(due->backlink);
    guard.unlock();
    ship(*due);
    due.reset();
    guard.lock();
  }
}

} // namespace coppice
