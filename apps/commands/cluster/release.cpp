// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/text.hpp"

namespace coppice {

namespace {

exit_code release(context& ctx, const std::string& node) {
  proto::Request request;
  request.mutable_release()->set_node(node);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto changed = reply.release().quarantined() || reply.release().drained();
  ctx.out << printable(node)
          << (changed ? " is released" : " was neither quarantined nor drained")
          << "\n";
  return exit_code::success;
}

result<action> prepare_release(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "node"));
  return action{
    [node = args.words[0]](context& ctx) { return release(ctx, node); }};
}

} // namespace

const command release_command_info{
  .name = "release",
  .brief = "give tasks to a drained or quarantined node again",
  .synopsis = "[options] NODE",
  .text
  = "Ends a drain ('coppice drain') or a quarantine immediately. A node is\n"
    "quarantined when several tasks in a row fail only on it. It\n"
    "then gets only an occasional test task, and 'coppice nodes' shows the\n"
    "reason. Release the node once you have fixed the fault.\n"
    "\n"
    "Example: coppice release worker-3\n",
  .declare = nullptr,
  .prepare = prepare_release,
};

} // namespace coppice
