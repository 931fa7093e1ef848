// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/request/request_rules.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_task(po::options_description& x) {
  x.add_options()("json", "print one JSON object per line")("stale",
                                                            stale_help);
}

struct task_order {
  bool json = false;
  bool stale = false;
};

/// Returns an empty series if the worker does not answer: it only adds plots.
proto::UsageSeries series_of(context& ctx, const proto::Task& x) {
  if (!x.has_usage())
    return {};
  proto::Request request;
  request.mutable_series()->set_id(x.id());
  auto reply = ctx.cluster().ask(std::move(request));
  return reply ? reply.value().series() : proto::UsageSeries{};
}

/// Shows the tasks of one request.
/// @param gap Separator between two pages; empty before the first one.
exit_code show_some(context& ctx, std::span<const std::string> ids,
                    task_order how, const char*& gap) {
  proto::Request request;
  request.set_stale(how.stale);
  request.set_wants_waits(true);
  request.mutable_get()->mutable_ids()->Add(ids.begin(), ids.end());
  request.mutable_get()->set_full(true);
  auto code = exit_code::success;
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.note_age(reply);
  for (auto& item : reply.get().items()) {
    if (item.has_error()) {
      ctx.complain(item.error().message());
      code = exit_code::refused;
    } else if (how.json) {
      ctx.out << to_json(item.task()) << "\n";
    } else {
      ctx.out << std::exchange(gap, "\n")
              << render_task(item.task(), now_ms(),
                             series_of(ctx, item.task()));
    }
  }
  return code;
}

exit_code show(context& ctx, const std::vector<std::string>& ids,
               task_order how) {
  auto result = exit_code::success;
  const char* gap = "";
  for (std::span<const std::string> left{ids}; !left.empty();) {
    auto n = std::min(left.size(), max_request_tasks);
    auto code = show_some(ctx, left.first(n), how, gap);
    if (code == exit_code::no_cluster)
      return code;
    result = std::max(result, code);
    left = left.subspan(n);
  }
  return result;
}

result<action> prepare_task(const arguments& args) {
  auto ids = COPPICE_TRY(task_ids(args, 1));
  task_order how{args.has("json"), args.has("stale")};
  return with_tasks(
    ids, [how](context& ctx, auto& found) { return show(ctx, found, how); },
    how.stale);
}

} // namespace

const command task_command_info{
  .name = "task",
  .brief = "show everything about a task, with its attempts and spec",
  .synopsis = "[options] ID...",
  .text = "Example: coppice task 1.1.42\n",
  .declare = declare_task,
  .prepare = prepare_task,
};

} // namespace coppice
