// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that reads the output and the folders of
// attempts.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/output_end.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

caf::result<proto::Reply> task_tracker_state::read_log(proto::LogRequest& x) {
  auto id = parse_task_id(x.id());
  if (!id)
    return refusal(id.error());
  std::string node;
  auto found = read_tables(
    *store, [&](const table_view& view, proto::Reply&) -> result<> {
      auto where = locate_attempt(view, id.value(), x.attempt());
      if (!where)
        return where.error();
      x.set_attempt(where.value().first);
      node = where.value().second;
      return ok();
    });
  if (found.has_error())
    return found;
  // These kinds of request need more rights than reading a log.
  x.clear_folder();
  x.clear_attach();
  x.clear_token();
  return ask_node(node, x, "output", [this, task = id.value(), x](auto reply) {
    return reply.has_error() || reply.log().missing()
             ? kept_output_or(task, x, std::move(reply))
             : reply;
  });
}

caf::result<proto::Reply>
task_tracker_state::read_folder(proto::FolderRequest& x) {
  auto id = parse_task_id(x.id());
  if (!id)
    return refusal(id.error());
  proto::LogRequest query;
  std::string node;
  auto found = read_tables(
    *store, [&](const table_view& view, proto::Reply&) -> result<> {
      auto where = locate_attempt(view, id.value(), x.attempt());
      if (!where)
        return where.error();
      query.set_attempt(where.value().first);
      node = where.value().second;
      auto spec = spec_reader{}.read(view, id.value());
      x.set_has_files(spec && has_files(spec->exec()));
      return ok();
    });
  if (found.has_error())
    return found;
  query.set_id(x.id());
  query.set_limit(1); // An older node reads the output instead.
  *query.mutable_folder() = std::move(x);
  return ask_node(node, query, "folder", [node](auto reply) {
    return reply.has_log()
             ? refusal(ec::not_found, "node " + node
                                        + " runs an older version, which "
                                          "cannot return an attempt's folder")
             : reply;
  });
}

caf::result<proto::Reply>
task_tracker_state::ask_node(const std::string& node,
                             const proto::LogRequest& x, const char* what,
                             std::function<proto::Reply(proto::Reply)> f) {
  auto promise = self->make_response_promise<proto::Reply>();
  ask_node(node, x, what, std::move(f), promise);
  return promise;
}

void task_tracker_state::ask_node(
  const std::string& node, const proto::LogRequest& x, const char* what,
  std::function<proto::Reply(proto::Reply)> f,
  caf::typed_response_promise<proto::Reply> promise) {
  auto w = workers.find(node);
  if (sessions.is_expected(node, self->clock().now())) {
    promise.deliver(
      refusal(ec::not_leader,
              "node " + node + " has not connected to the new leader yet"));
    return;
  }
  if (w == workers.end()) {
    promise.deliver(f(
      refusal(ec::unreachable, std::string{"the "} + what + " of attempt "
                                 + std::to_string(x.attempt()) + " is on node "
                                 + node + ", which is not connected")));
    return;
  }
  self->request(w->second, options.log_timeout, x)
    .then(
      [f, promise](proto::Reply& reply) mutable {
        promise.deliver(f(std::move(reply)));
      },
      [f, promise, node](caf::error&) mutable {
        promise.deliver(f(refusal(ec::deadline_exceeded,
                                  "node " + node + " did not answer in time")));
      });
}

proto::Reply task_tracker_state::kept_output_or(const task_id& id,
                                                const proto::LogRequest& x,
                                                proto::Reply otherwise) const {
  auto ended = store->read([&](const table_view& view, uint64_t) {
    return get_attempt(view, id, x.attempt());
  });
  if (!ended)
    return refusal(ended.error());
  std::optional<proto::LogReply> kept;
  if (auto& attempt = ended.value(); attempt && attempt->has_output())
    kept = read_kept_output(attempt->output(), x, true);
  else if (auto* held = book.find({id, x.attempt()}); held && held->output)
    kept = read_kept_output(*held->output, x, false);
  if (!kept)
    return otherwise;
  proto::Reply out;
  *out.mutable_log() = std::move(*kept);
  return out;
}

} // namespace coppice
