// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that forwards client requests to the workers of
// running commands.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/task_token.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/spec_reader.hpp"

#include <utility>

namespace coppice {

namespace {

/// A query to a worker about one of its commands.
struct command_query {
  task_id id;
  std::string node;
  proto::LogRequest request;
  std::string owner{};
};

/// Finds the node that runs the command of a task, and prepares a query to it.
/// @param attempt The attempt number. 0 means the running attempt, and adds the
///                task's owner and environment to the query.
result<command_query> locate_command(const table_view& view,
                                     const std::string& name,
                                     uint32_t attempt) {
  auto id = COPPICE_TRY(parse_task_id(name));
  auto row = get_task(view, id);
  if (row && row->has_job())
    return error{
      ec::invalid_argument,
      "task " + name + " runs nothing itself; name one of its "
        + (row->job().flow() ? "jobs, as RUN/JOB" : "pieces, as JOB/PIECE")};
  if (row && attempt == 0 && row->state() != proto::LEASED)
    return error{ec::conflict, "task " + name + " is not running"};
  auto where = COPPICE_TRY(locate_attempt(view, id, attempt));
  command_query out{id, where.second, {}};
  out.request.set_id(name);
  out.request.set_attempt(where.first);
  if (attempt != 0)
    return out;
  if (auto task = read_task(view, id, false))
    out.owner = task.value().owner();
  auto spec = spec_reader{}.read(view, id);
  if (!spec || !spec->has_exec())
    return error{ec::invalid_argument, "task " + name + " is not a command"};
  *out.request.mutable_exec()->mutable_env() = spec->exec().env();
  *out.request.mutable_exec()->mutable_private_env()
    = spec->exec().private_env();
  *out.request.mutable_exec()->mutable_secrets() = spec->exec().secrets();
  out.request.mutable_exec()->set_terminal(spec->exec().terminal());
  if (spec->exec().has_runs_in())
    *out.request.mutable_exec()->mutable_runs_in() = spec->exec().runs_in();
  return out;
}

result<command_query>
locate_command(const tables& from, const std::string& name, uint32_t attempt) {
  auto found = COPPICE_TRY(from.read([&](const table_view& view, uint64_t) {
    return locate_command(view, name, attempt);
  }));
  return found;
}

} // namespace

caf::result<proto::Reply>
task_tracker_state::read_series(const proto::SeriesRequest& x) {
  auto found = locate_command(*store, x.id(), 0);
  if (!found)
    return refusal(found.error());
  auto& [id, node, request, owner] = found.value();
  request.clear_exec();
  request.set_wants_series(true);
  return ask_node(node, request, "command");
}

caf::result<proto::Reply>
task_tracker_state::check_token(const std::string& token) {
  auto found = locate_command(*store, task_in_token(token), 0);
  if (!found)
    return refusal(ec::forbidden, "the attempt of this token has ended");
  auto& query = found.value();
  query.request.clear_exec();
  query.request.set_token(token);
  const attempt_key key{query.id, query.request.attempt()};
  return ask_node(query.node, query.request, "command",
                  [this, key, owner = query.owner](proto::Reply x) {
                    if (!x.has_check_token())
                      return x.has_error()
                               ? x
                               : refusal(ec::forbidden, "the token is unknown");
                    x.mutable_check_token()->set_owner(owner);
                    book.used_token(key);
                    return x;
                  });
}

caf::result<proto::Reply> task_tracker_state::attach(proto::Request& x) {
  auto okay = check_attach(x.attach());
  auto is_first = opens_session(x.attach());
  auto found = okay ? locate_command(*store, x.attach().id(),
                                     is_first ? 0 : x.attach().attempt())
                    : okay.error();
  if (!found)
    return refusal(found.error());
  auto& query = found.value();
  *query.request.mutable_attach() = std::move(*x.mutable_attach());
  if (!is_first)
    return ask_node(query.node, query.request, "command");
  proto::Command command;
  command.set_by(owner_named_by(x.by()));
  *command.mutable_access()->mutable_id() = to_ref(query.id);
  command.mutable_access()->set_what(describe_access(query.request.attach()));
  log::info("{} gives {} access to task {}: {}", options.group, x.by(),
            to_string(query.id), command.access().what());
  auto promise = self->make_response_promise<proto::Reply>();
  propose(std::move(command), [this, query,
                               promise](proto::Outcome& outcome) mutable {
    if (outcome.has_error())
      promise.deliver(refusal(to_error(outcome.error())));
    else
      send_to_node(
        query.node, query.request, "command",
        [promise](proto::Reply y) mutable { promise.deliver(std::move(y)); },
        promise);
  });
  return promise;
}

} // namespace coppice
