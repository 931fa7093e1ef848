// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands for one part of a node.

#include "apps/cli/command_list.hpp"
#include "apps/cli/part_path.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "runtime/refusal.hpp"
#include "runtime/text/duration.hpp"

#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr auto part_words = "a PART such as NODE/worker/executor-0";

proto::Request request_for(const part_path& x) {
  proto::Request out;
  out.mutable_part()->set_node(x.node);
  out.mutable_part()->mutable_path()->Add(x.parts.begin(), x.parts.end());
  return out;
}

/// Explains that *x* cannot be replaced while its node runs.
std::string irreplaceable(const part_path& x) {
  auto node = x.node.empty() ? "its node" : x.node;
  return "'" + x.parts.back()
         + "' cannot restart without its whole node. Use 'coppice regenerate "
         + node + "', or 'coppice kill --yes /" + to_string(x) + "'";
}

/// Like `context::take_reply`, for a request to a part.
cli_result<proto::PartReply> take_part_reply(context& ctx, const part_path& x,
                                             result<proto::Reply> answer) {
  if (!answer)
    return ctx.complain_of_silence(answer.error());
  auto& reply = answer.value();
  if (reply.has_error()) {
    auto is_conflict = code_of(reply.error()) == ec::conflict;
    ctx.complain(is_conflict && !x.parts.empty() ? irreplaceable(x)
                                                 : reply.error().message());
    return exit_code::refused;
  }
  return std::move(*reply.mutable_part());
}

/// Requests an action on a part.
cli_result<proto::PartReply> ask_part(context& ctx, const part_path& x,
                                      proto::Request request) {
  return take_part_reply(ctx, x, ctx.cluster().ask(std::move(request)));
}

result<part_path> one_part(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, part_words));
  auto path = resolve(args.words.front());
  if (path.parts.empty())
    return usage_error(
      quote(args.words.front()) + " is a node: name " + std::string{part_words}
      + "; for a task, see 'coppice task' and 'coppice retry'");
  return path;
}

// -- inspect ------------------------------------------------------------------

void declare_inspect(po::options_description& x) {
  x.add_options()("json", "print one JSON object");
}

result<action> prepare_inspect(const arguments& args) {
  auto path = COPPICE_TRY(one_part(args));
  return action{[x = path, json = args.has("json")](context& ctx) {
    auto request = request_for(x);
    request.mutable_part()->set_inspect(true);
    auto reply = COPPICE_TRY(ask_part(ctx, x, std::move(request)));
    if (json)
      ctx.out << to_json(reply) << "\n";
    else
      for (auto& line : reply.lines())
        ctx.out << printable(line) << "\n";
    return exit_code::success;
  }};
}

// -- restart, kill ------------------------------------------------------------

/// Prints the outcome of a change: "executor-0 is started again."
exit_code report_change(context& ctx, const part_path& x,
                        result<proto::Reply> answer) {
  auto reply = COPPICE_TRY(take_part_reply(ctx, x, std::move(answer)));
  if (!reply.would_stop().empty()) {
    ctx.complain(reply.would_stop() + ". Use 'coppice restart --yes /"
                 + to_string(x) + "', or 'coppice drain' first");
    return exit_code::refused;
  }
  for (auto& line : reply.lines())
    ctx.out << printable(x.parts.back() + " " + line) << ".\n";
  return exit_code::success;
}

void declare_restart(po::options_description& x) {
  x.add_options()(
    "yes", "restart even if that stops running tasks, which are then retried");
}

result<action> prepare_restart(const arguments& args) {
  auto path = COPPICE_TRY(one_part(args));
  return action{[x = path, force = args.has("yes")](context& ctx) {
    auto request = request_for(x);
    request.mutable_part()->set_restart(true);
    request.mutable_part()->set_force(force);
    return report_change(ctx, x, ctx.cluster().ask(std::move(request)));
  }};
}

void declare_kill(po::options_description& x) {
  x.add_options()("yes", "kill the part even if its whole node has to restart");
}

/// Returns when the process of a node began, or nothing if it does not answer.
std::optional<int64_t> start_of_node(context& ctx, const std::string& node) {
  proto::Request request;
  request.mutable_tree()->set_node(node);
  auto reply = ctx.cluster().ask(std::move(request));
  if (!reply || !reply.value().has_tree())
    return std::nullopt;
  return reply.value().tree().root().since_ms();
}

/// Kills a part whose node may end before its answer has left. A new process
/// of the node then proves that the kill has worked.
exit_code kill_with_node(context& ctx, const part_path& x,
                         const proto::Request& request) {
  auto before = start_of_node(ctx, x.node);
  auto answer = ctx.cluster().ask(request);
  auto is_lost
    = !answer || code_of(answer.value().error()) == ec::deadline_exceeded;
  if (before && is_lost
      && start_of_node(ctx, x.node).value_or(*before) != *before) {
    proto::Reply killed;
    killed.mutable_part()->add_lines("is killed");
    answer = killed;
  }
  return report_change(ctx, x, std::move(answer));
}

result<action> prepare_kill(const arguments& args) {
  auto path = COPPICE_TRY(one_part(args));
  return action{[x = path, force = args.has("yes")](context& ctx) {
    auto request = request_for(x);
    request.mutable_part()->mutable_kill()->set_force(force);
    return force ? kill_with_node(ctx, x, request)
                 : report_change(ctx, x, ctx.cluster().ask(std::move(request)));
  }};
}

// -- send ---------------------------------------------------------------------

result<action> prepare_send(const arguments& args) {
  COPPICE_TRY(expect_words(args, 2, 2, "a PART and a request"));
  auto path = resolve(args.words[0]);
  proto::Request inner;
  if (auto okay = from_json(args.words[1], inner); !okay)
    return usage_error("the request: " + okay.error().message);
  if (inner.kind_case() == proto::Request::KIND_NOT_SET)
    return usage_error("the request is empty; an example is '{\"shards\":{}}'");
  return action{[path, inner](context& ctx) {
    auto request = request_for(path);
    *request.mutable_part()->mutable_send() = inner;
    auto reply = COPPICE_TRY(ask_part(ctx, path, std::move(request)));
    ctx.out << to_json(reply.reply()) << "\n";
    return reply.reply().has_error() ? exit_code::refused : exit_code::success;
  }};
}

// -- log ----------------------------------------------------------------------

result<action> prepare_log(const arguments& args) {
  COPPICE_TRY(expect_words(args, 2, 4, "level LEVEL [TIME] [NODE]"));
  auto words = args.words;
  if (words[0] != "level")
    return usage_error("there is no 'log " + printable(words[0])
                       + "'; 'coppice logs ID' shows the output of tasks");
  proto::LogLevel level;
  level.set_level(words[1]);
  size_t next = 2;
  if (words.size() > next)
    if (auto time = parse_duration(words[next])) {
      level.set_for_ms(static_cast<uint64_t>(time.value().count()));
      ++next;
    }
  if (words.size() > next + 1)
    return usage_error(quote(words[next]) + " is not a time such as 5m");
  auto path = resolve(words.size() > next ? "/" + words[next] : "");
  path.parts.clear();
  return action{[path, level](context& ctx) {
    auto request = request_for(path);
    *request.mutable_part()->mutable_log_level() = level;
    auto reply = COPPICE_TRY(ask_part(ctx, path, std::move(request)));
    for (auto& line : reply.lines())
      ctx.out << printable(reply.node() + " " + line) << ".\n";
    return exit_code::success;
  }};
}

} // namespace

const command inspect_command_info{
  .name = "inspect",
  .brief = "show the internal state of a part (actor) of a node",
  .synopsis = "[options] PART",
  .text
  = "PART is a path that starts with the node's name, as 'coppice tree' shows\n"
    "it. In 'coppice shell', paths are relative to the current part.\n"
    "\n"
    "Example: coppice inspect worker-1/worker/executor-0\n",
  .declare = declare_inspect,
  .prepare = prepare_inspect,
};

const command restart_command_info{
  .name = "restart",
  .brief = "restart a part of a node",
  .synopsis = "[options] PART",
  .text
  = "A part (actor) that other parts depend on cannot restart alone. In that\n"
    "case, use 'coppice regenerate' to restart the whole node without losing\n"
    "work.\n"
    "\n"
    "Example: coppice restart worker-1/worker/executor-0\n",
  .declare = declare_restart,
  .prepare = prepare_restart,
};

const command kill_command_info{
  .name = "kill",
  .brief = "make a part of a node fail, for tests",
  .synopsis = "[options] PART",
  .text
  = "Tests the node's recovery: the part (actor) fails, and is restarted as\n"
    "it would be after a real fault. An executor that runs commands restarts\n"
    "the process of its node, which adopts them.\n"
    "\n"
    "Example: coppice kill worker-1/worker/executor-0\n",
  .declare = declare_kill,
  .prepare = prepare_kill,
};

const command send_command_info{
  .name = "send",
  .brief = "send a request to a part of a node",
  .synopsis = "PART JSON",
  .text
  = "For debugging. The requests are those of proto/api.proto, in protobuf\n"
    "JSON. The reply is printed unchanged.\n"
    "\n"
    "Example: coppice send worker-1/directory '{\"shards\":{}}'\n",
  .declare = nullptr,
  .prepare = prepare_send,
};

const command log_command_info{
  .name = "log",
  .brief = "change the log level of a node",
  .synopsis = "level LEVEL [TIME] [NODE]",
  .text
  = "LEVEL is debug, info, warn or error. The level applies for TIME, or\n"
    "until the node restarts.\n"
    "\n"
    "Example: coppice log level debug 5m worker-1\n",
  .declare = nullptr,
  .prepare = prepare_log,
};

} // namespace coppice
