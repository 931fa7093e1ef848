// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/list_action.hpp"

#include "runtime/request/request_rules.hpp"
#include "runtime/share/owner.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// So that the answer comes within seconds.
constexpr uint32_t max_action_tasks = 50'000;
constexpr int max_action_pages = 200;

constexpr int max_action_reasons = 5;

proto::Request first_page_of(const proto::Request& x) {
  proto::Request out;
  auto& list = *out.mutable_list() = x.list_action().list();
  list.clear_states();
  list.clear_after();
  list.clear_after_ms();
  list.set_limit(max_page_tasks);
  list.set_newest_first(true);
  list.set_mine(list.mine() || x.role() == proto::MEMBER);
  if (x.list_action().retries())
    static_cast<void>(select_failed(list));
  else
    list.add_states(proto::WAITING);
  return out;
}

bool is_target(const proto::Request& x, const proto::Task& task) {
  auto& what = x.list_action();
  return (!what.has_as_of_ms() || task.changed_ms() <= what.as_of_ms())
         && (x.role() != proto::MEMBER
             || task.owner() == owner_named_by(x.by()));
}

proto::Request request_for(const std::vector<proto::Task>& tasks,
                           bool retries) {
  proto::Request out;
  for (auto& x : tasks)
    if (retries)
      out.mutable_retry()->add_ids(x.id());
    else
      out.mutable_cancel()->add_ids(x.id());
  if (!retries)
    out.mutable_cancel()->set_only_waiting(true);
  return out;
}

/// Builds the reply.
class action_tally {
public:
  void add(const proto::Task& x) {
    out.set_tasks(out.tasks() + 1);
    out.set_as_of_ms(std::max(out.as_of_ms(), x.changed_ms()));
    ++(*out.mutable_owners())[x.owner()];
    if (products_.insert(x.product()).second)
      out.add_examples(x.id());
  }

  /// @param items The outcome for each of *tasks*.
  void add(const std::vector<proto::Task>& tasks, const auto& items) {
    for (auto task = tasks.begin(); auto& item : items) {
      if (item.has_error()) {
        out.set_refused(out.refused() + 1);
        add_reason(item.error());
      } else {
        add(*task);
      }
      ++task;
    }
  }

  void add_reason(const proto::Error& why) {
    if (out.reasons_size() < max_action_reasons)
      out.add_reasons(why.message());
  }

  proto::ListActionReply out;

private:
  std::set<std::string> products_;
};

} // namespace

conversation<proto::Reply> act_on_list(proto::Request x) {
  auto query = first_page_of(x);
  action_tally tally;
  proto::Reply reply;
  auto is_complete = false;
  for (auto pages = 0; !is_complete && pages < max_action_pages
                       && tally.out.tasks() < max_action_tasks;
       ++pages) {
    reply = co_await query;
    if (reply.has_error())
      break;
    auto page = std::move(*reply.mutable_list());
    std::vector<proto::Task> tasks;
    for (auto& task : *page.mutable_tasks())
      if (is_target(x, task))
        tasks.push_back(std::move(task));
    if (!x.list_action().has_as_of_ms()) {
      for (auto& task : tasks)
        tally.add(task);
    } else if (!tasks.empty()) {
      reply = co_await request_for(tasks, x.list_action().retries());
      if (reply.has_error())
        break;
      tally.add(tasks, reply.cancel().items());
      tally.add(tasks, reply.retry().items());
    }
    is_complete = page.next().empty();
    query.mutable_list()->set_after(page.next());
    query.mutable_list()->set_after_ms(page.next_ms());
  }
  if (reply.has_error()) {
    if (tally.out.tasks() == 0 || !x.list_action().has_as_of_ms())
      co_return reply;
    tally.add_reason(reply.error());
  }
  tally.out.set_has_more(!is_complete);
  proto::Reply out;
  *out.mutable_list_action() = std::move(tally.out);
  co_return out;
}

} // namespace coppice
