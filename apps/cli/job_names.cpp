// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/job_names.hpp"

#include "apps/render/text.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spelling.hpp"

#include <map>
#include <utility>

namespace coppice {

namespace {

/// Looks up the ids of jobs.
class job_finder {
public:
  explicit job_finder(context& ctx) : ctx_(ctx) {
    // nop
  }

  /// Replaces *id* with a task id if it names a job.
  exit_code resolve(std::string& id) {
    auto slash = id.find('/');
    if (slash == std::string::npos)
      return exit_code::success;
    auto run = id.substr(0, slash);
    auto name = id.substr(slash + 1);
    auto [known, is_new] = runs_.try_emplace(run);
    auto code = exit_code::success;
    if (is_new && !list_parts(ctx_, run, known->second, code))
      return code;
    std::vector<std::string> names;
    for (auto& job : known->second) {
      if (job.name() == name) {
        id = job.id();
        return code;
      }
      names.push_back(job.name());
    }
    auto meant = nearest(name, names);
    ctx_.complain(
      names.empty()
        ? "task " + run + " is not a run of a flow"
        : "the run " + run + " has no job " + quote(name)
            + (meant.empty() ? "" : "; did you mean " + quote(meant) + "?"));
    return exit_code::refused;
  }

private:
  context& ctx_;

  /// Jobs of each run.
  std::map<std::string, std::vector<proto::Task>> runs_;
};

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

action with_tasks(std::vector<std::string> ids, task_action f) {
  return [ids = std::move(ids), f = std::move(f)](context& ctx) {
    auto found = ids;
    job_finder finder{ctx};
    for (auto& id : found)
      if (auto code = finder.resolve(id); code != exit_code::success)
        return code;
    return f(ctx, found);
  };
}

} // namespace coppice
