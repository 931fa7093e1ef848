// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/strings.hpp"

#include <string>
#include <utility>

namespace coppice {

namespace {

std::string render_caller(const proto::Caller& x) {
  std::string out;
  auto add = [&](const char* label, const std::string& value) {
    if (!value.empty())
      out += label + printable(value) + '\n';
  };
  add("name      ",
      x.name().ends_with('?') ? x.name() + " (not authenticated)" : x.name());
  add("role      ", std::string{role_name(x.role())});
  add("products  ", join(x.products(), ", "));
  add("account   ", x.account());
  return out;
}

exit_code show_caller(context& ctx, bool json) {
  proto::Request request;
  request.mutable_caller();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.out << (json ? to_json(reply.caller()) + '\n'
                   : render_caller(reply.caller()));
  return exit_code::success;
}

void declare_whoami(boost::program_options::options_description& x) {
  x.add_options()("json", "print a JSON object");
}

result<action> prepare_whoami(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  return action{
    [json = args.has("json")](context& ctx) { return show_caller(ctx, json); }};
}

} // namespace

const command whoami_command_info{
  .name = "whoami",
  .brief = "show your name, role and products in the cluster",
  .synopsis = "[options]",
  .text
  = "Shows the name that owns your work, and your role. If an admin has set\n"
    "them, it also shows your products, the default one first, and your Unix\n"
    "account. Inside a task, the name is that of the task's owner.\n"
    "\n"
    "Example: coppice whoami\n",
  .declare = declare_whoami,
  .prepare = prepare_whoami,
};

} // namespace coppice
