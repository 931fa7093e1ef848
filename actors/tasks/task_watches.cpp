// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/task_watches.hpp"

#include "runtime/lease/lease_rules.hpp"

#include <algorithm>

namespace coppice {

void task_watches::answer_if(const proto::Reply& reply, auto is_due) {
  for (auto& [key, xs] : all_)
    std::erase_if(xs, [&](watch& x) {
      if (is_due(x))
        x.promise.deliver(reply);
      return !x.promise.pending();
    });
  std::erase_if(all_, [](auto& x) { return x.second.empty(); });
}

task_watches::~task_watches() {
  expire(ms::max());
}

void task_watches::add(const proto::LeaseTasksRequest& x, ms now,
                       reply_promise promise) {
  abilities key{{x.kinds().begin(), x.kinds().end()},
                {x.labels().begin(), x.labels().end()}};
  std::ranges::sort(key.first);
  std::ranges::sort(key.second);
  all_[std::move(key)].push_back({x, now + lease_wait(x), std::move(promise)});
}

void task_watches::wake(dispatcher& tasks, queue_reader& queue) {
  for (auto& [key, xs] : all_)
    if (tasks.has_task_for(queue, key.first, key.second))
      for (auto& x : std::exchange(xs, {}))
        x.promise.deliver(proto::Reply{});
  std::erase_if(all_, [](auto& x) { return x.second.empty(); });
}

void task_watches::expire(ms now) {
  answer_if({}, [&](const watch& x) { return x.ends <= now; });
}

void task_watches::recall(const proto::LeaseTasksRequest& x) {
  proto::Reply reply;
  reply.set_is_recalled(true);
  answer_if(reply, [&](const watch& y) { return is_recalled(y.request, x); });
}

} // namespace coppice
