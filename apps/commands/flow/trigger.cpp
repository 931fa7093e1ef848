// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/flow/trigger_import.hpp"
#include "apps/commands/flow/trigger_next.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render_trigger.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/firing.hpp"

#include <functional>
#include <map>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

using names = std::vector<std::string>;

constexpr size_t most_names = 100'000;

void declare_trigger(po::options_description& x) {
  x.add_options()(
    "zone", text_value("ZONE"),
    "next: time zone, e.g. Europe/Berlin (default: the trigger's, or UTC); "
    "import: time zone of the crontab (default: this machine's)")(
    "after", text_value("TIME"),
    "next: only times after this one (default: now)")(
    "count,n", text_value("N"), "next: number of times (default 5)")(
    "wait,w", "fire: show progress until the run has ended")(
    "discard", "pause, resume, remove: drop the events in the backlog")(
    "limit", text_value("N"), "history: at most N firings (default 20)")(
    "product", text_value("NAME"),
    "import: prefix for the trigger names (default cron)")(
    "users", text_value("yes|no"),
    "import: whether the sixth column is a user (default: detected)")(
    "source", text_value("TEXT"),
    "import: name that distinguishes this crontab from others (default "
    "USER@HOST:FILE)")("json", "print one JSON object per line");
}

exit_code list_triggers(context& ctx, bool json) {
  proto::TriggersReply all;
  do {
    proto::Request request;
    request.mutable_triggers()->set_after(all.next());
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    all.clear_next();
    all.MergeFrom(reply.triggers());
  } while (!all.next().empty());
  if (json)
    for (auto& x : all.triggers())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_triggers(all, now_ms());
  return exit_code::success;
}

exit_code show_trigger(context& ctx, const std::string& trigger, bool json) {
  auto found = COPPICE_TRY(ask_trigger(ctx, trigger));
  for (auto& x : found.triggers()) {
    ctx.out << (json ? to_json(x) + "\n" : render_trigger(x, now_ms()));
    for (auto& text : warnings_of_stored(trigger_in(x.definition())))
      ctx.complain("warning: " + text);
  }
  if (found.triggers().empty())
    for (auto& x : found.calendars())
      ctx.out << to_json(x) << "\n";
  return exit_code::success;
}

exit_code fire(context& ctx, const std::string& trigger, bool wait, bool json) {
  proto::Request request;
  request.mutable_fire()->set_name(trigger);
  request.mutable_fire()->set_idempotency_key(make_idempotency_key());
  auto item = COPPICE_TRY(start_task(ctx, std::move(request)));
  if (item.id().empty()) {
    ctx.out << (json
                  ? to_json(item)
                  : "the trigger's nodes will run it: 'coppice trigger history "
                      + printable(trigger) + "' shows the outcome")
            << std::endl;
    return exit_code::success;
  }
  ctx.out << (json ? to_json(item) : item.id()) << std::endl;
  return wait ? watch_tasks(ctx, {item.id()}, ctx.err, ctx.err_screen)
              : exit_code::success;
}

exit_code show_history(context& ctx, const std::string& trigger, uint32_t limit,
                       bool json) {
  proto::Request request;
  request.mutable_firings()->set_name(trigger);
  request.mutable_firings()->set_limit(limit);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (json)
    for (auto& x : reply.firings().firings())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_firings(reply.firings(), now_ms());
  return exit_code::success;
}

exit_code change(context& ctx, proto::DefinitionCommand x, const names& of,
                 const char* said) {
  auto discards = x.discard_size() > 0;
  proto::Request request;
  *request.mutable_change_flows()->mutable_change() = std::move(x);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& y : of)
    ctx.out << printable(y) << said << "\n";
  if (auto count = reply.change_flows().discarded(); discards)
    ctx.out << count << (count == 1 ? " event" : " events") << " discarded\n";
  return exit_code::success;
}

// -- arguments ----------------------------------------------------------------

names rest(const arguments& x) {
  return {x.words.begin() + 1, x.words.end()};
}

/// Creates a command that changes each trigger that it names.
/// @param add Adds one name to the change.
template <class Add>
result<action>
prepare_change(const arguments& args, const char* said, Add add) {
  proto::DefinitionCommand x;
  for (auto& trigger : rest(args)) {
    add(x, trigger);
    if (args.has("discard"))
      x.add_discard(trigger);
  }
  return action{[x, said, of = rest(args)](context& ctx) {
    return change(ctx, x, of, said);
  }};
}

result<action> prepare_firings(const arguments& args) {
  auto limit = COPPICE_TRY(args.number("limit", 20, 1, 1'000));
  return action{[of = args.words[1], n = static_cast<uint32_t>(limit),
                 json = args.has("json")](context& ctx) {
    return show_history(ctx, of, n, json);
  }};
}

/// Arguments of a verb, and how many of them.
struct rule {
  const char* what;
  size_t most;
  std::function<result<action>(const arguments&)> prepare;
};

const std::map<std::string, rule>& verbs() {
  static const std::map<std::string, rule> table{
    {"list",
     {"", 0,
      [](const arguments& x) {
        return action{[json = x.has("json")](context& ctx) {
          return list_triggers(ctx, json);
        }};
      }}},
    {"show",
     {"the name of the trigger", 1,
      [](const arguments& x) {
        return action{[of = x.words[1], json = x.has("json")](context& ctx) {
          return show_trigger(ctx, of, json);
        }};
      }}},
    {"next",
     {"the name of a trigger, or a cron expression", 999, prepare_next}},
    {"fire",
     {"the name of the trigger", 1,
      [](const arguments& x) {
        return action{[of = x.words[1], wait = x.has("wait"),
                       json = x.has("json")](context& ctx) {
          return fire(ctx, of, wait, json);
        }};
      }}},
    {"pause",
     {"the name of the trigger", most_names,
      [](const arguments& x) {
        return prepare_change(x, " is paused",
                              [](auto& to, auto& y) { to.add_pause(y); });
      }}},
    {"resume",
     {"the name of the trigger", most_names,
      [](const arguments& x) {
        return prepare_change(x, " is resumed",
                              [](auto& to, auto& y) { to.add_resume(y); });
      }}},
    {"history", {"the name of the trigger", 1, prepare_firings}},
    {"remove",
     {"the name of the trigger", most_names,
      [](const arguments& x) {
        return prepare_change(x, " is removed", [](auto& to, auto& y) {
          auto is_calendar = y.find('/') == std::string::npos;
          *(is_calendar ? to.add_remove_calendars() : to.add_remove_triggers())
            = y;
        });
      }}},
    {"import", {"the crontab (- is the standard input)", 1, prepare_import}},
  };
  return table;
}

result<action> prepare_trigger(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1 + most_names, "the action"));
  auto found = verbs().find(args.words[0]);
  if (found == verbs().end()) {
    auto known = join(verbs(), ", ", [](auto& x) { return x.first; });
    return usage_error(quote(args.words[0]) + " is not one of " + known);
  }
  auto& x = found->second;
  COPPICE_TRY(expect_words(args, x.most == 0 ? 1 : 2, 1 + x.most, x.what));
  return x.prepare(args);
}

} // namespace

const command trigger_command_info{
  .name = "trigger",
  .brief = "manage schedules and event triggers",
  .synopsis = "[options] list | show NAME | next NAME | next EXPRESSION | "
              "fire NAME | pause NAME... | resume NAME... | history NAME | "
              "remove NAME... | import CRONTAB",
  .text
  = "Triggers are defined with 'coppice apply' (docs/reference/triggers.md).\n"
    "'next' shows the next times at which a trigger or a cron expression is\n"
    "due; an expression needs no cluster. 'fire' starts the trigger's work\n"
    "now. A paused trigger keeps emitted events in its backlog until "
    "'resume'.\n"
    "'import' converts a crontab to a trigger file and prints it.\n"
    "\n"
    "Example: coppice trigger next --zone Europe/Berlin '30 2 * * MON-FRI'\n"
    "         coppice trigger history ops/backup\n"
    "         crontab -l | coppice trigger import - > triggers.toml\n",
  .declare = declare_trigger,
  .prepare = prepare_trigger,
};

} // namespace coppice
