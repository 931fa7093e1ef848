// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/job_names.hpp"

#include "apps/cli/task_pages.hpp"
#include "runtime/batch.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/names/named_request.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/refusal.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/task/task_id.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <thread>

namespace coppice {

namespace {

using resolved_name = proto::ResolveReply::Item;

/// Returns an item for each of *names*.
cli_result<std::vector<resolved_name>>
look_up_names(context& ctx, proto::Request request,
              const std::vector<std::string>& names) {
  std::vector<resolved_name> out;
  for (auto& some : in_batches(names, max_request_tasks)) {
    request.mutable_resolve()->mutable_names()->Assign(some.begin(),
                                                       some.end());
    named_request steps{request};
    std::optional<result<proto::Reply>> last;
    while (!last)
      if (auto answer = ctx.cluster().ask(steps.next()); !answer)
        last = answer;
      else if (auto whole = steps.on_reply(answer.value()))
        last = *whole;
    auto reply = COPPICE_TRY(ctx.take_reply(std::move(*last)));
    std::ranges::copy(reply.resolve().items(), std::back_inserter(out));
  }
  return out;
}

/// Waits until *path* leads to a task, or never will.
exit_code await_path(context& ctx, const std::string& path) {
  constexpr auto interval = std::chrono::milliseconds{250};
  const client::long_wait wait{ctx.cluster()};
  for (auto is_first = true;; is_first = false) {
    auto found = COPPICE_TRY(look_up_names(ctx, {}, {path}));
    if (!found[0].is_early())
      return exit_code::success;
    if (is_first)
      ctx.complain("waiting: " + found[0].error().message());
    std::this_thread::sleep_for(interval);
  }
}

/// Prints the remark or the error of *x*.
exit_code report_name(context& ctx, const resolved_name& x) {
  if (!x.remark().empty())
    ctx.complain(x.remark());
  if (!x.has_error())
    return exit_code::success;
  ctx.complain(x.error().message());
  return code_of(x.error()) == ec::invalid_argument ? exit_code::usage
                                                    : exit_code::refused;
}

/// Replaces the names among *xs* with ids.
exit_code replace_names(context& ctx, std::vector<std::string>& xs,
                        task_choice choice, bool stale = false) {
  auto is_name = [](auto& x) { return !x.empty() && !parse_task_id(x); };
  std::vector<std::string> names;
  std::ranges::copy_if(xs, std::back_inserter(names), is_name);
  proto::Request request;
  request.mutable_resolve()->set_choice(choice);
  request.set_stale(stale);
  auto found = COPPICE_TRY(look_up_names(ctx, request, names));
  auto code = exit_code::success;
  for (auto next = found.begin(); auto& x : xs)
    if (code == exit_code::success && is_name(x)) {
      code = report_name(ctx, *next);
      x = next++->id();
    }
  return code;
}

action with_resolved_ids(std::vector<std::string> paths, task_action f,
                         task_choice choice, bool stale) {
  return
    [paths = std::move(paths), f = std::move(f), choice, stale](context& ctx) {
      auto ids = paths;
      auto code = replace_names(ctx, ids, choice, stale);
      return code == exit_code::success ? f(ctx, ids) : code;
    };
}

} // namespace

cli_result<std::vector<proto::Task>> list_parts(context& ctx,
                                                const std::string& of) {
  proto::Request request;
  request.mutable_list()->set_of(of);
  request.set_wants_waits(true);
  auto reply = COPPICE_TRY(find_tasks(ctx, std::move(request), SIZE_MAX));
  std::vector<proto::Task> out;
  std::ranges::move(*reply.mutable_list()->mutable_tasks(),
                    std::back_inserter(out));
  return out;
}

exit_code resolve_task_name(context& ctx, std::string& path, bool waits) {
  if (begins_with_id(path))
    return exit_code::success;
  auto found = COPPICE_TRY(look_up_names(ctx, {}, {path}));
  if (waits && found[0].is_early() && !found[0].is_flow()) {
    auto code = await_path(ctx, path);
    return code == exit_code::success ? resolve_task_name(ctx, path, false)
                                      : code;
  }
  auto code = exit_code::success;
  for (auto& x : found)
    if (!x.is_flow()) {
      code = report_name(ctx, x);
      path = x.id();
    }
  return code;
}

bool is_task_name(context& ctx, const std::string& text) {
  if (!check_task_name(text))
    return false;
  auto found = look_up_names(ctx, {}, {text});
  return found && std::ranges::any_of(found.value(), [](auto& x) {
           return !x.has_error();
         });
}

exit_code resolve_dependencies(context& ctx, proto::TaskSpec& x) {
  std::vector<std::string> ids;
  for_each_dependency(x, [&](auto& text) { ids.push_back(text); });
  auto code
    = replace_names(ctx, ids, proto::ResolveRequest::UNFINISHED_OR_NEWEST);
  auto next = ids.begin();
  for_each_dependency(x, [&](auto& text) { text = *next++; });
  return code;
}

action with_tasks_to_change(std::vector<std::string> paths, task_action f,
                            task_choice choice) {
  return with_resolved_ids(std::move(paths), std::move(f), choice, false);
}

action with_awaited_tasks(std::vector<std::string> paths, task_action f) {
  return [paths, rest = with_tasks(paths, std::move(f))](context& ctx) {
    for (auto& path : paths)
      if (auto code
          = path.contains('/') ? await_path(ctx, path) : exit_code::success;
          code != exit_code::success)
        return code;
    return rest(ctx);
  };
}

action with_tasks(std::vector<std::string> paths, task_action f, bool stale) {
  return with_resolved_ids(std::move(paths), std::move(f),
                           proto::ResolveRequest::NEWEST, stale);
}

} // namespace coppice
