// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/wait_reasons.hpp"

#include "apps/render/render.hpp"
#include "runtime/text/printable.hpp"

namespace coppice {

namespace {

proto::Reply request_ignoring_errors(context& ctx, const proto::Request& x) {
  auto reply = ctx.cluster().ask(x);
  return reply ? reply.value() : proto::Reply{};
}

/// Fetches the explanation for a task. For a run or distributed job with
/// nothing running, explains its first unfinished job or piece instead.
proto::ExplainReply explain_first_part(context& ctx, const std::string& id) {
  proto::Request request;
  request.mutable_explain()->set_id(id);
  auto out = request_ignoring_errors(ctx, request).explain();
  auto& x = out.task();
  if (x.state() != proto::RUNNING || x.pieces().running() > 0
      || !(x.has_pieces() || x.has_jobs()))
    return out;
  auto& list = *request.mutable_list();
  list.set_of(id);
  list.set_limit(1);
  for (auto state : {proto::WAITING, proto::LEASED, proto::RUNNING})
    list.add_states(state);
  auto parts = request_ignoring_errors(ctx, request).list().tasks();
  return parts.empty() ? out : explain_first_part(ctx, parts[0].id());
}

} // namespace

std::string wait_reasons::news(context& ctx) {
  if (clock::now() < next_poll_at_)
    return {};
  poll_delay_
    = std::min<clock::duration>(4 * poll_delay_, std::chrono::hours{1});
  next_poll_at_ = clock::now() + poll_delay_;
  auto x = explain_first_part(ctx, id_);
  auto out = x.task().id() + " waits:";
  for (auto i = 0; i < std::min(x.lines_size(), 3); ++i)
    out += (i == 0 ? " " : "; ") + printable(x.lines(i));
  auto waits = x.stuck() || !x.task().node_wait().empty()
               || (x.task().state() == proto::WAITING && x.task().tries() == 0);
  return waits && !x.lines().empty() && std::exchange(last_line_, out) != out
           ? out
           : "";
}

} // namespace coppice
