// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/backfill.hpp"

#include "apps/commands/task/watch.hpp"
#include "apps/render/render_trigger.hpp"
#include "apps/render/text.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/trigger_answers.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

namespace coppice {

namespace {

/// Interval between checks of the runs in progress.
constexpr auto look_pause = std::chrono::milliseconds{500};

constexpr int64_t day_s = 86'400;

struct backfill_plan {
  proto::StartFlowRequest start;
  std::string from;
  std::string to;
  size_t parallel = 1;
  bool again = false;
};

/// Runs a flow for one due time after another.
class backfill {
public:
  backfill(context& ctx, const backfill_plan& plan) : ctx_(ctx), plan_(plan) {
    // nop
  }

  exit_code run() {
    auto times = read_schedule();
    if (!times)
      return code_;
    auto& zone = times->zone();
    auto begin = zone.parse(plan_.from);
    auto end = zone.parse(plan_.to);
    if (!begin || !end) {
      ctx_.complain(begin ? "--to: " + end.error().message
                          : "--from: " + begin.error().message);
      return exit_code::usage;
    }
    if (end.value() < begin.value()) {
      ctx_.complain("--to is before --from");
      return exit_code::usage;
    }
    // Include all of the last day, but nothing in the future.
    auto last = zone.from_local(zone.to_local(end.value()) + day_s) - 1;
    last = std::min(last, now_ms() / 1'000);
    for (auto at = times->next(begin.value() - 1); at && *at <= last;
         at = times->next(*at))
      if (!start(zone, *at) || !wait_for(plan_.parallel - 1))
        return code_;
    if (!wait_for(0))
      return code_;
    ctx_.out << succeeded_ << " succeeded, " << failed_ << " did not, "
             << known_ << " had run before\n";
    if (succeeded_ + known_ + failed_ == 0)
      ctx_.complain("it was not due in these days");
    if (failed_ == 0)
      return exit_code::success;
    ctx_.complain("'coppice retry RUN' retries a failed run, and --again "
                  "repeats all of these days");
    return exit_code::work_failed;
  }

private:
  /// Returns the schedule of the flow; daily if it has none.
  std::optional<schedule> read_schedule() {
    proto::Request request;
    request.mutable_triggers()->add_names(plan_.start.name());
    proto::Reply reply;
    if (!ctx_.ask(std::move(request), reply, code_))
      return std::nullopt;
    proto::Schedule rules;
    rules.add_cron("@daily");
    for (auto& x : reply.triggers().triggers())
      rules = trigger_in(x.definition()).schedule();
    auto times = schedule_in(reply.triggers(), rules);
    if (times)
      return std::move(times.value());
    ctx_.complain(times.error().message);
    code_ = exit_code::refused;
    return std::nullopt;
  }

  bool start(const time_zone& zone, int64_t at) {
    proto::Request request;
    auto& x = *request.mutable_start_flow() = plan_.start;
    x.set_scheduled_ms(at * 1'000);
    x.set_idempotency_key(plan_.again ? make_idempotency_key()
                                      : firing_key(x.name(), at, zone));
    proto::SubmitReply::Item item;
    if (!start_task(ctx_, std::move(request), item, code_))
      return false;
    auto what = show_time(zone, at) + "  " + item.id();
    open_[item.id()] = {std::move(what), item.duplicate()};
    return true;
  }

  /// Waits until at most *most* runs are in progress.
  bool wait_for(size_t most) {
    while (open_.size() > most) {
      proto::Request request;
      for (auto& [id, what] : open_)
        request.mutable_get()->add_ids(id);
      auto ids = request.get().ids();
      proto::Reply reply;
      if (!ctx_.ask(std::move(request), reply, code_))
        return false;
      for (auto i = 0; i < std::min(ids.size(), reply.get().items_size()); ++i)
        if (auto& x = reply.get().items(i);
            x.has_error() || has_ended(x.task().state()))
          settle(ids[i], x);
      if (open_.size() > most)
        std::this_thread::sleep_for(look_pause);
    }
    return true;
  }

  void settle(const std::string& id, const proto::GetReply::Item& x) {
    auto run = open_.extract(id);
    auto& [what, is_known] = run.mapped();
    // A forgotten run counts as done, whatever its outcome.
    auto failed = !x.has_error() && x.task().state() != proto::SUCCEEDED;
    auto state = x.has_error() ? "" : state_name(x.task().state());
    ctx_.out << what << "  " << state << (is_known ? " before" : "")
             << std::endl;
    ++(failed ? failed_ : is_known ? known_ : succeeded_);
  }

  context& ctx_;

  const backfill_plan& plan_;

  /// Runs in progress, by id: how to show them, and whether they had started
  /// before.
  std::map<std::string, std::pair<std::string, bool>> open_;

  size_t succeeded_ = 0;
  size_t known_ = 0;
  size_t failed_ = 0;

  exit_code code_ = exit_code::success;
};

} // namespace

result<> read_parameters(const arguments& args, proto::StartFlowRequest& out) {
  for (auto& text : args.texts("parameter")) {
    auto sign = text.find('=');
    if (sign == std::string::npos || sign == 0)
      return usage_error("-p: " + quote(text) + " is not NAME=VALUE");
    (*out.mutable_parameters())[text.substr(0, sign)] = text.substr(sign + 1);
  }
  return ok();
}

result<action> prepare_backfill(const arguments& args) {
  backfill_plan plan;
  plan.start.set_name(args.words[1]);
  if (auto okay = read_parameters(args, plan.start); !okay)
    return okay.error();
  for (auto* option : {"from", "to"})
    if (!args.has(option))
      return usage_error(std::string{"--"} + option
                         + " is missing: a day, such as 2026-11-20");
  auto parallel = args.number("parallel", 1, 1, 1'000);
  if (!parallel)
    return parallel.error();
  plan.from = args.text("from");
  plan.to = args.text("to");
  plan.parallel = static_cast<size_t>(parallel.value());
  plan.again = args.has("again");
  return action{[plan](context& ctx) { return backfill{ctx, plan}.run(); }};
}

} // namespace coppice
