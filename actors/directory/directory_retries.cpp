// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that retries and changes tasks, and finds work to
// reuse. The shard of a run stores the flow definition that the run started
// with, and the cluster group stores the current definition.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "planning/run_owners.hpp"
#include "runtime/access/people.hpp"
#include "runtime/group_name.hpp"
#include "runtime/refusal.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/trigger/run_renewal.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// Replaces the `origin` of each item with a warning if its flow has changed
/// since the run started.
/// @param found Reply of `ask_definitions`.
void warn_of_changes(const proto::Reply& found, proto::RetryReply& out) {
  auto latest = definitions_in(found);
  std::map<std::string, std::string> by_run;
  for (auto& item : *out.mutable_items()) {
    if (!item.has_origin())
      continue;
    auto& origin = item.origin();
    auto [known, is_new] = by_run.try_emplace(origin.run());
    if (is_new)
      known->second = found.has_error()
                        ? "cannot check whether " + origin.flow()
                            + " has changed: " + found.error().message()
                        : warn_of_change(origin, latest);
    auto has_both = !item.warning().empty() && !known->second.empty();
    item.mutable_warning()->append((has_both ? ". " : "") + known->second);
    item.clear_origin();
  }
}

} // namespace

void directory_state::retry(proto::Request& x, const reply_handler& f) {
  route_ids(x, [this, f](proto::Reply& reply) {
    std::set<std::string> names;
    for (auto& item : reply.retry().items())
      if (item.has_origin())
        names.insert(item.origin().flow());
    if (names.empty())
      return f(reply);
    ask_definitions(names, names, [reply, f](proto::Reply& found) mutable {
      warn_of_changes(found, *reply.mutable_retry());
      f(reply);
    });
  });
}

void directory_state::retry_latest(const proto::Request& x,
                                   const reply_handler& f) {
  auto forward = [this, request = x, f](const proto::Task& run,
                                        proto::Reply& found) mutable {
    auto& latest = *request.mutable_retry_latest()->mutable_definitions()
      = definitions_in(found);
    if (auto okay = check_flow_owners(run.owner(), authors_of(latest)); !okay)
      found = refusal(okay.error());
    if (found.has_error())
      return f(found);
    if (trees_of(run.spec()).empty())
      return route_ids(request, f);
    proto::Request match;
    *match.mutable_match_inputs() = request.retry_latest();
    route_ids(match, [this, request, f](proto::Reply& reply) mutable {
      if (reply.has_error())
        return f(reply);
      *request.mutable_retry_latest()->mutable_definitions()
        = definitions_in(reply);
      route_ids(request, f);
    });
  };
  proto::Request get;
  get.mutable_get()->add_ids(x.retry_latest().id());
  get.mutable_get()->set_full(true);
  route_ids(get, [this, forward, f](proto::Reply& reply) mutable {
    if (reply.has_error())
      return f(reply);
    auto& items = reply.get().items();
    if (items.empty() || !items[0].task().spec().has_flow())
      return forward({}, reply); // The task's shard reports the error.
    auto& run = items[0].task().spec().flow();
    auto& flow = run.flow().name();
    ask_definitions({flow}, {run.trigger().empty() ? flow : run.trigger()},
                    std::bind_front(forward, items[0].task()));
  });
}

void directory_state::find_work(proto::Request& x, const reply_handler& f) {
  auto& query = *x.mutable_find_work();
  if (query.owner().empty())
    query.set_owner(owner_named_by(x.by()));
  auto answer
    = [name = query.owner(), owner = person_named_by(author_for(query.owner())),
       f](proto::Reply& reply) {
        if (reply.has_error())
          return f(reply);
        reply.mutable_find_work()->set_owner(name);
        if (runs_apart(owner))
          *reply.mutable_find_work()->mutable_run_as() = run_as_for(owner);
        f(reply);
      };
  proto::Request wanted;
  wanted.mutable_products()->add_names(query.product());
  ask(cluster_group, std::move(wanted), [this, x, answer](proto::Reply& reply) {
    if (reply.has_error())
      return answer(reply);
    // Any shard knows that a new product has no work.
    auto& found = reply.products().products();
    auto is_new = found.empty() || found[0].shards().empty();
    ask(shard_group(is_new ? 0 : *found[0].shards().rbegin()), x, answer);
  });
}

void directory_state::change_task(proto::Request& x, const reply_handler& f) {
  if (trees_of(x.change().change().values()).empty())
    return route_ids(x, f);
  proto::Request check;
  *check.mutable_check_change() = x.change();
  route_ids(check, [this, x, f](proto::Reply& reply) mutable {
    return reply.has_error() ? f(reply) : route_ids(x, f);
  });
}

void directory_state::ask_definitions(const std::set<std::string>& flow_names,
                                      std::set<std::string> trigger_names,
                                      const reply_handler& f) {
  proto::Request wanted;
  wanted.mutable_flows()->mutable_names()->Add(flow_names.begin(),
                                               flow_names.end());
  ask(cluster_group, std::move(wanted),
      [this, rest = std::move(trigger_names), f](proto::Reply& reply) mutable {
        for (auto& item : reply.flows().flows())
          rest.erase(item.definition().flow().name());
        if (reply.has_error() || rest.empty())
          return f(reply);
        proto::Request more;
        more.mutable_triggers()->mutable_names()->Add(rest.begin(), rest.end());
        ask(cluster_group, std::move(more),
            [reply, f](proto::Reply& found) mutable {
              if (found.has_error())
                return f(found);
              for (auto& item : found.triggers().triggers())
                if (item.definition().has_trigger())
                  *reply.mutable_flows()->add_flows()->mutable_definition()
                    = item.definition();
              f(reply);
            });
      });
}

} // namespace coppice
