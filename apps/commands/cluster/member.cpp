// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/cluster/person_options.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

void declare_member(boost::program_options::options_description& x) {
  declare_person(x, "set");
  x.add_options()("json", "list: print one JSON object per line");
}

cli_result<proto::Reply> read_people(context& ctx) {
  proto::Request request;
  request.mutable_people();
  return ctx.ask(std::move(request));
}

exit_code list_people(context& ctx, bool json) {
  auto reply = COPPICE_TRY(read_people(ctx));
  std::vector<std::vector<std::string>> rows;
  for (auto& x : reply.people().people()) {
    if (json)
      ctx.out << to_json(x) << '\n';
    rows.push_back({printable(x.name()), x.is_member() ? "yes" : "no",
                    x.is_revoked() ? "revoked" : "valid",
                    printable(join(x.products(), ",")),
                    printable(x.account())});
  }
  if (!json)
    ctx.out << render_table({"NAME", "MEMBER", "STATE", "PRODUCTS", "USER"},
                            rows);
  return exit_code::success;
}

/// Applies a change to a person, but refuses an unknown name as a probable
/// typo.
exit_code change_known_person(context& ctx, const proto::PersonCommand& x) {
  proto::Request request;
  request.mutable_credentials();
  auto people = COPPICE_TRY(read_people(ctx));
  auto known = COPPICE_TRY(ctx.ask(request));
  if (std::ranges::count(people.people().people(), x.name(),
                         &proto::PersonRow::name)
        == 0
      && std::ranges::none_of(known.credentials().credentials(), [&](auto& y) {
           return y.holder().name() == x.name();
         })) {
    ctx.complain("nobody has the name " + x.name() + "; invite them first");
    return exit_code::refused;
  }
  return send_person(ctx, x);
}

result<action> prepare_member(const arguments& args) {
  auto is_set = !args.words.empty() && args.words[0] == "set";
  COPPICE_TRY(expect_words(args, is_set ? 2 : 1, is_set ? 2 : 1,
                           is_set ? "the name" : "the action"));
  if (!is_set && args.words[0] != "list")
    return usage_error(quote(args.words[0]) + " is not list or set");
  if (is_set != has_person_options(args) || (is_set && args.has("json")))
    return usage_error(
      "set needs --product or --user, and list takes only --json");
  if (!is_set)
    return action{[json = args.has("json")](context& ctx) {
      return list_people(ctx, json);
    }};
  auto change = COPPICE_TRY(read_person(args, args.words[1]));
  return action{
    [x = change](context& ctx) { return change_known_person(ctx, x); }};
}

} // namespace

const command member_command_info{
  .name = "member",
  .brief = "list people, and change their products and Unix accounts",
  .synopsis = "[options] list | set NAME",
  .text
  = "To add a member, use 'coppice tls invite client NAME member'. To remove\n"
    "a member's access, use 'coppice tls revoke NAME'. A change of the Unix\n"
    "account (--user) applies only to tasks that are submitted afterwards.\n"
    "Operators and admins can have a Unix account, too.\n"
    "\n"
    "Example: coppice member set student1 --product vision --product text\n",
  .declare = declare_member,
  .prepare = prepare_member,
};

} // namespace coppice
