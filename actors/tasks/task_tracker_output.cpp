// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that reads the output of attempts.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/task/output_end.hpp"
#include "storage/query/task_query.hpp"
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
  auto w = workers.find(node);
  if (w == workers.end() || !w->second.connected)
    return kept_output_or(
      id.value(), x,
      refusal(ec::unreachable, "the output of attempt "
                                 + std::to_string(x.attempt()) + " is on node "
                                 + node + ", which is not connected"));
  auto promise = self->make_response_promise<proto::Reply>();
  self->request(w->second.handle, options.log_timeout, x)
    .then(
      [this, task = id.value(), x, promise](proto::Reply& reply) mutable {
        promise.deliver(reply.has_error() || reply.log().missing()
                          ? kept_output_or(task, x, std::move(reply))
                          : std::move(reply));
      },
      [this, task = id.value(), x, promise, node](caf::error&) mutable {
        promise.deliver(
          kept_output_or(task, x,
                         refusal(ec::deadline_exceeded,
                                 "node " + node + " did not answer in time")));
      });
  return promise;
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
    kept = read_kept(attempt->output(), x, true);
  else if (auto* held = book.find({id, x.attempt()}); held && held->output)
    kept = read_kept(*held->output, x, false);
  if (!kept)
    return otherwise;
  proto::Reply out;
  *out.mutable_log() = std::move(*kept);
  return out;
}

} // namespace coppice
