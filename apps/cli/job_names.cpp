// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/job_names.hpp"

#include "apps/cli/task_pages.hpp"
#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/request/task_path.hpp"

#include <utility>

namespace coppice {

namespace {

/// Describes the chosen run *id*: adds its scheduled time if that differs from
/// its submit time, and names another of *runs* that is still active.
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

/// What a command does with a task. Decides how an ambiguous name is resolved.
enum class task_use { reads, changes, attaches };

/// The latest run of the flow or trigger that a path such as PRODUCT/FLOW/JOB
/// begins with.
struct last_run {
  /// Task id of the run; empty if there is no run.
  std::string id;

  /// Message for the user: which run was chosen, or why there is none.
  std::string remark;

  /// The trigger fires on each node separately, so there is no single last run.
  bool is_on_nodes = false;
};

exit_code find_last_run(context& ctx, const std::string& path, last_run& out) {
  if (!check_output_name(path))
    return exit_code::success;
  auto name = path.substr(0, length_of_flow_name(path));
  last_run_finder finder{name, ""};
  output_step step;
  while (!step.failure && finder.queried_node().empty()) {
    auto answer = ctx.cluster().ask(finder.next());
    // For a member, NAME/RANK looks like a flow of somebody else's product.
    if (answer
        && static_cast<ec>(answer.value().error().code()) == ec::forbidden) {
      out.remark = answer.value().error().message();
      return exit_code::success;
    }
    proto::Reply reply;
    if (auto code = exit_code::success;
        !ctx.take_reply(std::move(answer), reply, code))
      return code;
    if (auto id = finder.on_reply(reply, step)) {
      out = {*id, "the last run of " + name + " is "
                    + describe_choice(*id, reply.list())};
      return exit_code::success;
    }
  }
  out.is_on_nodes = !step.failure;
  out.remark
    = step.failure
        ? step.failure->message
        : "each node has its own runs of " + name
            + "; 'coppice trigger history' and 'coppice logs' show them";
  return exit_code::success;
}

/// Finds the user's two newest tasks with a name.
bool find_named(context& ctx, const std::string& name, task_use use,
                proto::Reply& out, exit_code& code) {
  auto find = [&](proto::Request x) {
    x.mutable_list()->set_name(name);
    x.mutable_list()->set_mine(true);
    x.mutable_list()->set_newest_first(true);
    return find_tasks(ctx, std::move(x), 2, out, code);
  };
  if (use == task_use::attaches && !find(unfinished_tasks()))
    return false;
  return !out.list().tasks().empty() || find({});
}

/// Replaces *path*, or its first component, with the id of the user's task of
/// that name, if there is one.
exit_code replace_name(context& ctx, std::string& path, task_use use) {
  for (auto length : std::set<size_t, std::greater<>>{
         path.size(), std::min(path.find('/'), path.size())}) {
    auto name = path.substr(0, length);
    proto::Reply reply;
    if (auto code = exit_code::success;
        !find_named(ctx, name, use, reply, code))
      return code;
    auto& found = reply.list().tasks();
    if (found.empty())
      continue;
    auto several = "several of your tasks are named " + quote(name);
    if (found.size() > 1 && use != task_use::reads) {
      ctx.complain(several + "; give an id from: coppice tasks --mine --name "
                   + shell_quoted({name}));
      return exit_code::refused;
    }
    if (found.size() > 1)
      ctx.complain(several + "; the newest is " + found[0].id());
    path.replace(0, length, found[0].id());
    break;
  }
  return exit_code::success;
}

exit_code report_unknown_name(context& ctx, const std::string& path) {
  ctx.complain(quote(path)
               + " is not a task id such as 1.1.42, nor PRODUCT/FLOW, nor the "
                 "name of one of your tasks");
  return exit_code::usage;
}

/// Replaces the flow, trigger or task name at the start of *path* with a task
/// id.
exit_code resolve_start(context& ctx, std::string& path, task_use use) {
  if (path.empty() || begins_with_id(path))
    return exit_code::success;
  last_run run;
  auto code = find_last_run(ctx, path, run);
  if (!run.id.empty()) {
    ctx.complain(run.remark);
    path.replace(0, length_of_flow_name(path), run.id);
  } else if (code == exit_code::success && !run.is_on_nodes) {
    code = replace_name(ctx, path, use);
  }
  if (code != exit_code::success || begins_with_id(path))
    return code;
  if (run.remark.empty())
    return report_unknown_name(ctx, path);
  ctx.complain(run.remark);
  return exit_code::refused;
}

action with_resolved_ids(std::vector<std::string> paths, task_action f,
                         task_use use, bool stale) {
  return [paths = std::move(paths), f = std::move(f), use,
          stale](context& ctx) {
    auto from_ids = paths;
    for (auto& path : from_ids)
      if (auto code = resolve_start(ctx, path, use); code != exit_code::success)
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

} // namespace

bool list_parts(context& ctx, const std::string& of,
                std::vector<proto::Task>& out, exit_code& code) {
  proto::Request request;
  request.mutable_list()->set_of(of);
  proto::Reply reply;
  if (!find_tasks(ctx, std::move(request), SIZE_MAX, reply, code))
    return false;
  std::ranges::move(*reply.mutable_list()->mutable_tasks(),
                    std::back_inserter(out));
  return true;
}

exit_code resolve_task_name(context& ctx, std::string& path) {
  if (begins_with_id(path))
    return exit_code::success;
  last_run run;
  auto code = find_last_run(ctx, path, run);
  if (code == exit_code::success && run.id.empty() && !run.is_on_nodes)
    code = replace_name(ctx, path, task_use::reads);
  return code != exit_code::success || check_output_name(path)
           ? code
           : report_unknown_name(ctx, path);
}

action with_tasks_to_change(std::vector<std::string> paths, task_action f) {
  return with_resolved_ids(std::move(paths), std::move(f), task_use::changes,
                           false);
}

action with_running_task(std::string path, task_action f) {
  return with_resolved_ids({std::move(path)}, std::move(f), task_use::attaches,
                           false);
}

action with_tasks(std::vector<std::string> paths, task_action f, bool stale) {
  return with_resolved_ids(std::move(paths), std::move(f), task_use::reads,
                           stale);
}

} // namespace coppice
