// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the cluster group about tokens.

#include "runtime/access/token_rules.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <string>

namespace coppice::state_machine {

namespace {

/// Erases the oldest sign-in like *x* if there are too many for one more.
void make_way_for(context ctx, const proto::TokenRow& x,
                  std::vector<proto::TokenRow> all) {
  std::erase_if(all, [&](auto& y) {
    return y.holder() != x.holder() || y.is_for_browser() != x.is_for_browser();
  });
  if (all.size() >= max_sign_ins)
    erase_token(ctx.view,
                std::ranges::min(all, {}, &proto::TokenRow::created_ms).name());
}

void create(context ctx, const proto::TokenRow& x, proto::Error& why) {
  if (auto known = get_token(ctx.view, x.name())) {
    auto same
      = known->role() == x.role() && known->hash() == x.hash()
        && (known->expires_ms() == x.expires_ms() || !x.holder().empty());
    if (!same)
      set_error(
        why, ec::conflict,
        "token '" + x.name()
          + "' exists already; revoke it first, or choose another name");
    return;
  }
  auto all = get_tokens(ctx.view);
  auto is_sign_in = !x.holder().empty() && keeps_accounts(ctx);
  auto others = std::ranges::count(all, "", &proto::TokenRow::holder);
  if (!is_sign_in && static_cast<size_t>(others) >= max_tokens)
    return set_error(why, ec::conflict,
                     "there are already " + std::to_string(max_tokens)
                       + " tokens, the maximum; revoke some first");
  // The same token must not exist twice, with two names and roles.
  auto twin = std::find_if(all.begin(), all.end(),
                           [&](auto& y) { return y.hash() == x.hash(); });
  if (twin != all.end())
    return set_error(why, ec::conflict,
                     "the same token exists already, as '" + twin->name()
                       + "'");
  if (is_sign_in)
    make_way_for(ctx, x, std::move(all));
  auto row = x;
  row.set_created_ms(ctx.date_ms);
  put_token(ctx.view, row);
}

void revoke(context ctx, const std::string& name, proto::Error& why) {
  if (!get_token(ctx.view, name))
    return set_error(why, ec::not_found, "there is no token '" + name + "'");
  erase_token(ctx.view, name);
}

} // namespace

void apply_token(context ctx, const proto::TokenCommand& command,
                 proto::TokenOutcome& outcome) {
  proto::Error why;
  if (auto okay = check_token_change(command); !okay)
    set_error(why, okay.error().code, okay.error().message);
  else if (command.has_created())
    create(ctx, command.created(), why);
  else
    revoke(ctx, command.revoked(), why);
  if (why.code() != 0)
    *outcome.mutable_error() = std::move(why);
}

} // namespace coppice::state_machine
