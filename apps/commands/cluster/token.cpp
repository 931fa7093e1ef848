// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/cluster/person_options.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "proto/client.pb.h"
#include "runtime/access/token_rules.hpp"
#include "tls/keys.hpp"

#include <algorithm>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr auto longest_validity = std::chrono::hours{24 * 3'650};

void declare_token(po::options_description& x) {
  x.add_options()("role", text_value("ROLE"),
                  "create: viewer, member, operator or admin")(
    "expires", text_value("TIME"),
    "create: how long it is valid, e.g. 30d (default: until revoked)")(
    "json", "create, list: print one JSON object per line");
  declare_person(x, "create");
}

// -- create -------------------------------------------------------------------

exit_code change(context& ctx, const proto::TokenCommand& x) {
  proto::Request request;
  *request.mutable_token()->mutable_change() = x;
  COPPICE_TRY(ctx.ask(std::move(request)));
  return exit_code::success;
}

/// What `token create` was asked for.
struct token_order {
  proto::TokenRow row;
  std::chrono::milliseconds validity;
  bool json = false;
};

exit_code create(context& ctx, token_order order) {
  auto& [row, validity, json] = order;
  auto token = render_token(tls::random_bytes(token_secret_bytes));
  row.set_hash(hash_token(token));
  if (validity.count() > 0)
    row.set_expires_ms(now_ms() + validity.count());
  proto::TokenCommand x;
  *x.mutable_created() = row;
  auto code = change(ctx, x);
  // Nobody has the secret. The token may exist all the same; it can be revoked.
  if (code != exit_code::success)
    return code;
  proto::CreatedToken out;
  out.set_name(row.name());
  out.set_role(row.role());
  out.set_expires_ms(row.expires_ms());
  out.set_token(token);
  ctx.out << (json ? to_json(out) : token) << "\n";
  ctx.err << "coppice: keep this token safe: it is shown only once\n";
  return code;
}

/// Stores the person first, so that the token never has more rights than meant.
exit_code create_for(context& ctx, const proto::PersonCommand& who,
                     const token_order& order) {
  proto::Request request;
  request.mutable_tokens();
  auto code = exit_code::success;
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  // If the name is taken, `create` fails, and the person must stay unchanged.
  if (std::ranges::count(reply.tokens().tokens(), order.row.name(),
                         &proto::TokenRow::name)
      == 0)
    code = send_person(ctx, who);
  return code == exit_code::success ? create(ctx, order) : code;
}

result<action> prepare_create(const arguments& args) {
  if (!args.has("role"))
    return usage_error("--role is missing: viewer, member, operator or admin");
  auto role = parse_role(args.text("role"));
  if (!role)
    return usage_error("--role: " + role.error().message);
  auto validity = COPPICE_TRY(args.duration(
    "expires", std::chrono::milliseconds{1'000}, longest_validity));
  proto::TokenRow row;
  row.set_name(args.words[1]);
  row.set_role(role.value());
  // The hash does not exist yet, but everything else can be checked.
  proto::TokenCommand x;
  *x.mutable_created() = row;
  x.mutable_created()->set_hash(std::string(token_hash_bytes, '\0'));
  if (auto okay = check_token_change(x); !okay)
    return usage_error(okay.error().message);
  const token_order order{row, validity.value_or(std::chrono::milliseconds{0}),
                          args.has("json")};
  if (row.role() != proto::MEMBER && !has_person_options(args))
    return action{[order](context& ctx) { return create(ctx, order); }};
  auto person = COPPICE_TRY(read_person(args, row.name()));
  person.set_is_member(row.role() == proto::MEMBER);
  return action{[order, who = person](context& ctx) {
    return create_for(ctx, who, order);
  }};
}

// -- list ---------------------------------------------------------------------

exit_code list_tokens(context& ctx, bool json) {
  proto::Request request;
  request.mutable_tokens()->set_with_sign_ins(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& x : *reply.mutable_tokens()->mutable_tokens()) {
    x.clear_hash();
    x.clear_parent();
    if (json)
      ctx.out << to_json(x) << "\n";
  }
  if (!json)
    ctx.out << render_tokens(reply.tokens(), now_ms());
  return exit_code::success;
}

// -- revoke -------------------------------------------------------------------

exit_code revoke(context& ctx, const std::string& name) {
  proto::TokenCommand x;
  x.set_revoked(name);
  auto code = change(ctx, x);
  if (code == exit_code::success)
    ctx.out << "token " << printable(name)
            << " is revoked; gateways will reject it "
            << "in a few seconds\n";
  return code;
}

// -- token --------------------------------------------------------------------

result<> expect_options(const arguments& args, const std::string& verb) {
  for (auto* option : {"role", "expires", "product", "user"})
    if (args.has(option) && verb != "create")
      return usage_error("--" + std::string{option}
                         + " only works with create");
  if (args.has("json") && verb == "revoke")
    return usage_error("--json only works with create and list");
  return ok();
}

result<action> prepare_token(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 2, "action and name"));
  auto& verb = args.words[0];
  if (verb != "create" && verb != "list" && verb != "revoke")
    return usage_error(quote(verb) + " is not create, list or revoke");
  COPPICE_TRY(expect_options(args, verb));
  if (verb == "list") {
    COPPICE_TRY(expect_words(args, 1, 1, "action"));
    return action{[json = args.has("json")](context& ctx) {
      return list_tokens(ctx, json);
    }};
  }
  COPPICE_TRY(expect_words(args, 2, 2, "action and name"));
  if (verb == "create")
    return prepare_create(args);
  return action{
    [name = args.words[1]](context& ctx) { return revoke(ctx, name); }};
}

} // namespace

const command token_command_info{
  .name = "token",
  .brief = "create, list or revoke tokens for the HTTP API",
  .synopsis = "[options] create NAME --role ROLE | list | revoke NAME",
  .text
  = "Once there is a token, every request to a gateway needs one:\n"
    "'Authorization: Bearer TOKEN'. A viewer can read everything. An operator\n"
    "can also change tasks, drain and release nodes, and use services. An\n"
    "admin can do everything. A token is printed only once; the cluster\n"
    "stores only its hash.\n"
    "\n"
    "Example: coppice token create ci --role operator --expires 30d\n"
    "         coppice token list\n"
    "         coppice token revoke ci\n",
  .declare = declare_token,
  .prepare = prepare_token,
};

} // namespace coppice
