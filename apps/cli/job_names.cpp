// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/job_names.hpp"

#include "apps/render/render_outcomes.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/task_path.hpp"

#include <utility>

namespace coppice {

namespace {

/// Says what may surprise about the run *id* among the last ones.
std::string describe_choice(const std::string& id,
                            const proto::ListReply& runs) {
  auto out = id;
  std::string other;
  for (auto& x : runs.tasks())
    if (x.id() != id && x.state() == proto::RUNNING)
      other = "; " + x.id() + " is active, too";
    else if (x.id() == id && !render_own_time(x).empty())
      out += ", for " + render_own_time(x);
  return out + other;
}

/// Replaces the flow or trigger that begins a path with the id of its last run.
exit_code find_last_run(context& ctx, std::string& path) {
  if (path.empty() || begins_with_id(path))
    return exit_code::success;
  auto name = path.substr(0, length_of_flow_name(path));
  last_run_finder finder{name, ""};
  output_step step;
  while (!step.failure && finder.asked_node().empty()) {
    proto::Reply reply;
    if (auto code = exit_code::success; !ctx.ask(finder.next(), reply, code))
      return code;
    if (auto id = finder.on_reply(reply, step)) {
      ctx.complain("the last run of " + name + " is "
                   + describe_choice(*id, reply.list()));
      path.replace(0, name.size(), *id);
      return exit_code::success;
    }
  }
  ctx.complain(
    step.failure
      ? step.failure->message
      : "each node has its own runs of " + name
          + "; 'coppice trigger history' and 'coppice logs' show them");
  return exit_code::refused;
}

} // namespace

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
    auto from_ids = paths;
    for (auto& path : from_ids)
      if (auto code = find_last_run(ctx, path); code != exit_code::success)
        return code;
    path_finder finder{std::move(from_ids), stale};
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
