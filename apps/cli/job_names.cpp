// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/job_names.hpp"

#include "runtime/request/request_rules.hpp"
#include "runtime/request/task_path.hpp"

#include <utility>

namespace coppice {

bool list_parts(context& ctx, const std::string& of,
                std::vector<proto::Task>& out, exit_code& code) {
  std::string after;
  do {
    proto::Request request;
    auto& list = *request.mutable_list();
    list.set_of(of);
    list.set_limit(max_page_tasks);
    list.set_after(after);
    proto::Reply reply;
    if (!ctx.ask(std::move(request), reply, code))
      return false;
    for (auto& x : *reply.mutable_list()->mutable_tasks())
      out.push_back(std::move(x));
    after = reply.list().next();
  } while (!after.empty());
  return true;
}

action with_tasks(std::vector<std::string> paths, task_action f, bool stale) {
  return [paths = std::move(paths), f = std::move(f), stale](context& ctx) {
    path_finder finder{paths, stale};
    while (!finder.is_done()) {
      proto::Reply reply;
      if (auto code = exit_code::success; !ctx.ask(finder.next(), reply, code))
        return code;
      finder.on_reply(reply);
    }
    std::vector<std::string> ids;
    for (auto& id : finder.found()) {
      if (!id) {
        ctx.complain(id.error().message);
        return exit_code::refused;
      }
      ids.push_back(id.value());
    }
    return f(ctx, ids);
  };
}

} // namespace coppice
