// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/trigger_next.hpp"

#include "apps/render/json.hpp"
#include "apps/render/render_trigger.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/trigger_answers.hpp"

#include <google/protobuf/struct.pb.h>

#include <utility>

namespace coppice {

namespace {

/// Options for the list of due times.
struct next_times {
  std::string zone;
  std::string after;
  int64_t count = 5;
  bool json = false;
};

/// Returns whether *x* is PRODUCT/NAME rather than a cron expression.
bool is_trigger_name(const std::string& x) {
  auto slash = x.find('/');
  return slash != std::string::npos && is_name(x.substr(0, slash), 128)
         && is_name(x.substr(slash + 1), 64);
}

std::string json_of(const time_zone& zone, int64_t seconds) {
  google::protobuf::Struct out;
  (*out.mutable_fields())["time"].set_string_value(zone.format(seconds));
  return to_json(out);
}

/// @param delay See `delay_of`.
exit_code show_times(context& ctx, const schedule& x, int64_t delay,
                     const next_times& how) {
  auto zone = how.zone.empty() ? x.zone() : time_zone::find(how.zone);
  if (!zone) {
    ctx.complain("--zone: " + zone.error().message);
    return exit_code::usage;
  }
  auto now = now_ms() / 1'000;
  result<int64_t> after = now;
  if (!how.after.empty())
    after = zone.value().parse(how.after, rounding::down);
  if (!after) {
    ctx.complain("--after: " + after.error().message);
    return exit_code::usage;
  }
  auto at = x.next(after.value() - delay);
  if (!at && !how.json)
    ctx.out << "never\n";
  for (int64_t i = 0; i < how.count && at; ++i, at = x.next(*at)) {
    auto start = *at + delay;
    if (how.json) {
      ctx.out << json_of(zone.value(), start) << "\n";
      continue;
    }
    ctx.out << show_time(zone.value(), start);
    if (start >= now)
      ctx.out << "   in " << render_duration((start - now) * 1'000);
    ctx.out << "\n";
  }
  return exit_code::success;
}

exit_code show_next_of(context& ctx, const std::string& name,
                       const next_times& how) {
  auto found = COPPICE_TRY(ask_trigger(ctx, name));
  auto trigger = trigger_in(found.triggers(0).definition());
  auto times = schedule_in(found, trigger.schedule());
  if (!times) {
    ctx.complain(times.error().message);
    return exit_code::refused;
  }
  if (!times.value().next(0) && !how.json) {
    ctx.out << "when it happens: "
            << printable(schedule_text(trigger.schedule())) << "\n";
    return exit_code::success;
  }
  if (found.triggers(0).definition().paused())
    ctx.err << "coppice: " << printable(name)
            << " is paused; otherwise it would be due at these times\n";
  return show_times(ctx, times.value(), delay_of(trigger), how);
}

} // namespace

cli_result<proto::TriggersReply> ask_trigger(context& ctx,
                                             const std::string& name) {
  proto::Request request;
  request.mutable_triggers()->add_names(name);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto& out = *reply.mutable_triggers();
  if (out.triggers_size() + out.calendars_size() > 0)
    return std::move(out);
  ctx.complain("there is no trigger " + quote(name)
               + "; 'coppice trigger list' lists them");
  return exit_code::refused;
}

result<action> prepare_next(const arguments& args) {
  auto count = COPPICE_TRY(args.number("count", 5, 1, 10'000));
  next_times how{args.text("zone"), args.text("after"), count,
                 args.has("json")};
  // An unquoted cron expression arrives as one word per field.
  std::string text;
  for (size_t i = 1; i < args.words.size(); ++i)
    text += (i == 1 ? "" : " ") + args.words[i];
  if (is_trigger_name(text))
    return action{
      [text, how](context& ctx) { return show_next_of(ctx, text, how); }};
  proto::Schedule rules;
  rules.add_cron(text);
  rules.set_zone(how.zone);
  auto times = schedule::make(rules, [](auto&) { return nullptr; });
  if (!times)
    return usage_error(times.error().message);
  return action{[x = std::move(times.value()), how](context& ctx) {
    return show_times(ctx, x, 0, how);
  }};
}

} // namespace coppice
