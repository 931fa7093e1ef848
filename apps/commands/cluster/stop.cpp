// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/text.hpp"

#include <thread>
#include <utility>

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

/// Returns whether the node *name* is down or has left, or why no manager can
/// tell.
result<bool> is_listed_as_gone(client& cluster, const std::string& name) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = COPPICE_TRY(cluster.ask(std::move(request)));
  if (!reply.has_nodes())
    return error{ec::unreachable, reply.error().message()};
  for (auto& x : reply.nodes().nodes())
    if (x.name() == name)
      return x.state() == "left" || x.state() == "down";
  if (is_incomplete(reply))
    return error{ec::not_leader, "a leader is missing"};
  return true;
}

/// Returns the options for polling the list of nodes, beginning with the node
/// that has answered *cluster*.
client_options polling_options(const client& cluster, bool is_forwarded) {
  auto x = cluster.options();
  x.others.push_back(std::exchange(x.address, cluster.current_manager()));
  // Other managers list a node that is cut off as down while it still runs.
  if (!is_forwarded)
    x.others.clear();
  std::erase(x.others, x.address);
  x.adds_managers = false;
  // Do not wait long for a manager that is stopping.
  x.persistence = milliseconds{500};
  x.patience = is_forwarded ? longest_stop : x.persistence;
  return x;
}

/// @param name Empty: the node that was asked.
/// @param is_forwarded Another node stops than the one that was asked, so a
///                     closed port proves nothing.
exit_code wait_until_gone(context& ctx, const std::string& name,
                          bool is_forwarded) {
  auto deadline = clock::now() + longest_stop;
  auto options = polling_options(ctx.cluster(), is_forwarded);
  client managers{options};
  result<bool> is_gone = false;
  while (clock::now() < deadline) {
    if (!is_forwarded && !probe(options.address, milliseconds{500}))
      return exit_code::success;
    if (!name.empty())
      is_gone = is_listed_as_gone(managers, name);
    if (is_gone && is_gone.value())
      return exit_code::success;
    std::this_thread::sleep_for(milliseconds{50});
  }
  if (!is_gone && is_forwarded)
    ctx.complain("cannot tell whether node " + name
                 + " has stopped: " + is_gone.error().message);
  else
    ctx.complain("the node has not stopped within 60 s; its log shows what it "
                 "is waiting for");
  return exit_code::refused;
}

exit_code stop(context& ctx, const std::string& name, bool wait) {
  proto::Request request;
  if (name.empty())
    request.mutable_stop();
  else
    request.mutable_stop_node()->set_node(name);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.out << printable(reply.stop().node()) << " stops" << std::endl;
  return wait ? wait_until_gone(ctx, name, reply.stop().is_forwarded())
              : exit_code::success;
}

result<action> prepare_stop(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 1, ""));
  auto name = args.words.empty() ? std::string{} : args.words.front();
  auto is_blank = name.empty() && !args.words.empty();
  return action{[name, is_blank, wait = args.has("wait")](context& ctx) {
    if (is_blank)
      ctx.complain("warning: NODE is empty, so this stops the node that you "
                   "are connected to");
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
