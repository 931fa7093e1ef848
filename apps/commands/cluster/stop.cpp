// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/text.hpp"

#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

/// How long to wait for a node to end its attempts; its keeper kills it after
/// `keeper.stop_timeout`, 30 s by default.
constexpr auto longest_stop = std::chrono::seconds{60};

void declare_stop(po::options_description& x) {
  x.add_options()("wait", "wait until the node is gone, at most 60 s");
}

/// Returns whether the node *name* is down, or has left.
bool has_gone(client& cluster, const std::string& name) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = cluster.ask(std::move(request));
  if (!reply || !reply.value().has_nodes())
    return false;
  for (auto& x : reply.value().nodes().nodes())
    if (x.name() == name)
      return x.state() == "left" || x.state() == "down";
  return true;
}

/// @param name Empty: the node that was asked.
exit_code wait_until_gone(context& ctx, const std::string& name) {
  auto deadline = clock::now() + longest_stop;
  // Do not wait for an answer from the node that is being stopped.
  auto impatient = ctx.cluster().options();
  // The manager that has answered may not be the first one in the list.
  impatient.address = ctx.cluster().current_manager();
  impatient.patience = impatient.persistence = milliseconds{500};
  client others{impatient};
  while (clock::now() < deadline) {
    if (!probe(impatient.address, milliseconds{500})
        || (!name.empty() && has_gone(others, name)))
      return exit_code::success;
    std::this_thread::sleep_for(milliseconds{50});
  }
  ctx.complain("the node has not stopped within 60 s; its log shows what it is "
               "waiting for");
  return exit_code::refused;
}

exit_code stop(context& ctx, const std::string& name, bool wait) {
  proto::Request request;
  if (name.empty())
    request.mutable_stop();
  else
    request.mutable_stop_node()->set_node(name);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  ctx.out << printable(reply.stop().node()) << " stops" << std::endl;
  return wait ? wait_until_gone(ctx, name) : code;
}

result<action> prepare_stop(const arguments& args) {
  if (auto okay = expect_words(args, 0, 1, ""); !okay)
    return okay.error();
  auto name = args.words.empty() ? std::string{} : args.words.front();
  return action{[name, wait = args.has("wait")](context& ctx) {
    return stop(ctx, name, wait);
  }};
}

} // namespace

const command stop_command_info{
  .name = "stop",
  .brief = "stop a node",
  .synopsis = "[options] [NODE]",
  .text
  = "Stops NODE, or without NODE the node that you are connected to. Its\n"
    "supervisor process (the keeper) stops too, so the node does not restart.\n"
    "Tasks that were running on it are queued for another attempt.\n"
    "\n"
    "Example: coppice stop --wait worker-3\n",
  .declare = declare_stop,
  .prepare = prepare_stop,
};

} // namespace coppice
