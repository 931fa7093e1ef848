// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/wait_reasons.hpp"

#include "apps/render/render.hpp"

namespace coppice {

std::string wait_reasons::news(context& ctx) {
  if (clock::now() < due_)
    return {};
  pause_ = std::min<clock::duration>(4 * pause_, std::chrono::hours{1});
  due_ = clock::now() + pause_;
  proto::Request request;
  request.mutable_explain()->set_id(id_);
  auto reply = ctx.cluster().ask(std::move(request));
  if (!reply)
    return {};
  auto& x = reply.value().explain();
  auto out = id_ + " waits:";
  for (auto i = 0; i < std::min(x.lines_size(), 3); ++i)
    out += ' ' + printable(x.lines(i));
  auto waits = x.stuck()
               || (x.task().state() == proto::WAITING && x.task().tries() == 0);
  return waits && !x.lines().empty() && std::exchange(told_, out) != out ? out
                                                                         : "";
}

} // namespace coppice
