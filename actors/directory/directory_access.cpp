// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that enforces access control between users. Every
// request of a client passes here. The owner and the product of a task never
// change, so they can be checked before the request reaches its shard.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/access/client_rights.hpp"
#include "runtime/access/people.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/group_name.hpp"
#include "runtime/members/member_view.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/request/list_action.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/task_token.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_trees_per_check = 1'000;

/// Returns whether it matters who sent a request. Only then is a task token
/// verified, which costs a query to a worker.
bool depends_on_author(const proto::Request& x) {
  return x.has_caller() || x.has_resolve() || x.list().mine()
         || x.has_list_action() || x.has_find_work()
         || x.triggers().is_for_change()
         || x.flows().files_size() + x.flows().sources_size() > 0
         || (!changes_nothing(x) && !x.has_store_files()
             && !x.has_client_lease() && !x.has_lease_tasks()
             && (!x.has_attach() || opens_session(x.attach())));
}

void reply_with_refusal(const directory_state::reply_handler& f,
                        const error& why) {
  auto reply = refusal(why);
  f(reply);
}

} // namespace

void directory_state::admit(proto::Request& x, const reply_handler& f) {
  if (!x.task_token().empty())
    return admit_from_task(x, f);
  check_and_route(x, recording(x, f));
}

void directory_state::check_and_route(proto::Request& x,
                                      const reply_handler& f) {
  if (x.has_resolve())
    return converse(
      std::make_shared<conversation<proto::Reply>>(resolve_names(x)), x, f);
  if (x.has_service_log())
    read_cluster([&](const table_view& view) {
      auto row = get_service(view, x.service_log().service());
      x.mutable_service_log()->set_member(row ? row->spec().run_as().member()
                                              : 0);
    });
  auto caller = person_named_by(x.by());
  if (x.role() == proto::MEMBER && !caller.is_member() && options.is_manager)
    return reply_with_refusal(
      f, {ec::forbidden, x.by()
                           + " is not in the list of members; an admin "
                             "must invite them again"});
  // A trigger submits in its owner's name, but without a role. The objects that
  // it refers to were checked when the trigger was defined.
  if (caller.is_member() && x.role() != proto::TOKEN_ROLE_UNKNOWN)
    x.set_role(proto::MEMBER);
  if (x.has_list_action())
    return converse(
      std::make_shared<conversation<proto::Reply>>(act_on_list(x)), x, f);
  if (x.role() == proto::VIEWER && x.has_outputs())
    x.mutable_outputs()->clear_with_undeclared();
  if (x.role() != proto::MEMBER) {
    auto targets = code_targets_of(x);
    if (x.role() == proto::ADMIN || x.by().empty()
        || (targets.tasks.empty() && targets.service.empty()))
      return route(x, f);
    auto has_people = false;
    read_cluster([&](auto& view) { has_people = !get_people(view).empty(); });
    caller.set_name(owner_named_by(x.by()));
    return !has_people ? route(x, f)
                       : check_objects(caller, targets, f,
                                       [this, x, f]() mutable { route(x, f); });
  }
  auto named = admit_member(caller, x);
  if (!named)
    return reply_with_refusal(f, named.error());
  const reply_handler censored = [this, caller, f](proto::Reply& reply) {
    std::set<std::string> services;
    if (reply.has_regenerations() || reply.has_history())
      read_cluster([&](const table_view& view) {
        for (auto& row : get_services(view))
          if (has_product(caller, row.spec().run_as().product()))
            services.insert(row.spec().name());
      });
    censor_for_member(caller, reply, services);
    f(reply);
  };
  if (x.has_remove_environment())
    return remove_own_environment(caller, x, f);
  auto proceed = [this, caller, f, censored,
                  objects = named.value()](const proto::Request& y) {
    check_objects(caller, objects, f, [this, request = y, censored]() mutable {
      route(request, censored);
    });
  };
  if (!x.outputs().with_undeclared())
    return proceed(x);
  // Other members of the product get only the declared outputs.
  auto declared = x;
  declared.mutable_outputs()->clear_with_undeclared();
  check_objects(
    caller, {named_objects::to_stop, named.value().tasks},
    [proceed, declared](proto::Reply&) { proceed(declared); },
    [proceed, x] { proceed(x); });
}

void directory_state::converse(
  const std::shared_ptr<conversation<proto::Reply>>& steps,
  const proto::Request& x, const reply_handler& f) {
  if (steps->is_done())
    return f(steps->answer());
  proto::Request caller;
  caller.set_by(x.by());
  caller.set_role(x.role());
  auto query = steps->next();
  query.MergeFrom(caller);
  check_and_route(query, [this, steps, caller, f](proto::Reply& reply) {
    steps->on_reply(reply);
    converse(steps, caller, f);
  });
}

void directory_state::remove_own_environment(const proto::PersonRow& member,
                                             const proto::Request& x,
                                             const reply_handler& f) {
  proto::Request list;
  list.mutable_environments()->set_node(x.remove_environment().node());
  route(list, [this, member, request = x, f](proto::Reply& reply) mutable {
    censor_for_member(member, reply);
    auto& id = *request.mutable_remove_environment()->mutable_id();
    for (auto& own : reply.environments().environments())
      if (!id.empty() && own.id().starts_with(id)) {
        id = own.id();
        return route(request, f);
      }
    if (!reply.has_error())
      reply.mutable_environments()->Clear();
    f(reply);
  });
}

void directory_state::admit_from_task(proto::Request& x,
                                      const reply_handler& f) {
  proto::Request check;
  check.mutable_check_token()->mutable_token()->swap(*x.mutable_task_token());
  if (!depends_on_author(x))
    return admit(x, f);
  auto task = task_in_token(check.check_token().token());
  check_token(check, [this, x, f, task](proto::Reply& reply) mutable {
    if (reply.has_error() && !is_token_refused(reply.error()))
      return f(reply);
    // If the token is refused, the request continues with the client's own
    // rights.
    if (auto& owner = reply.check_token().owner(); !owner.empty())
      x.set_by(author_for(owner));
    if (!reply.has_error())
      x.set_from_task(task);
    admit(x, f);
  });
}

void directory_state::check_objects(const proto::PersonRow& caller,
                                    const named_objects& xs,
                                    const reply_handler& f,
                                    const std::function<void()>& then) {
  if (!xs.service.empty()) {
    result<> okay = error{ec::not_found, "there is no service " + xs.service};
    read_cluster([&](const table_view& view) {
      if (auto row = get_service(view, xs.service))
        okay = check_service_access(caller, xs.tasks_are, *row);
    });
    if (!okay)
      return reply_with_refusal(f, okay.error());
  }
  if (xs.tasks.empty())
    return check_trees(caller, xs.trees, f, then);
  proto::Request get;
  get.mutable_get()->mutable_ids()->Assign(xs.tasks.begin(), xs.tasks.end());
  get.mutable_get()->set_full(xs.tasks_are >= named_objects::to_change);
  route_ids(get, [this, caller, xs, f, then](proto::Reply& reply) {
    if (reply.has_error())
      return f(reply);
    for (auto& item : reply.get().items()) {
      // Refuse an unknown id: a moment later it may name another user's task.
      auto okay = item.has_error()
                    ? to_error(item.error())
                    : check_task_access(
                        caller, xs.tasks_are, item.task(),
                        person_named_by(author_for(item.task().owner())));
      if (!okay)
        return reply_with_refusal(f, okay.error());
    }
    check_trees(caller, xs.trees, f, then);
  });
}

void directory_state::check_trees(const proto::PersonRow& member,
                                  std::vector<std::string> xs,
                                  const reply_handler& f,
                                  const std::function<void()>& then) {
  if (xs.empty())
    return then();
  std::ranges::sort(xs);
  xs.erase(std::unique(xs.begin(), xs.end()), xs.end());
  proto::Request read;
  for (size_t i = 0; i < max_trees_per_check && !xs.empty(); ++i, xs.pop_back())
    read.mutable_read_files()->add_ranges()->set_id(xs.back());
  // Query the leader, because this manager's replica may not know yet that the
  // member has been given read access.
  ask(files_group, std::move(read),
      [this, member, rest = std::move(xs), f, then](proto::Reply& reply) {
        censor_for_member(member, reply);
        reply.has_error() ? f(reply) : check_trees(member, rest, f, then);
      });
}

} // namespace coppice
