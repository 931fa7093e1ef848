// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the cluster group about tokens.

#include "runtime/access/sign_ins.hpp"
#include "runtime/access/token_rules.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/revocations.hpp"

#include <algorithm>
#include <string>

namespace coppice::state_machine {

namespace {

/// Erases the oldest sign-in like *x* if there are too many for one more.
void make_way_for(context ctx, const proto::TokenRow& x,
                  std::vector<proto::TokenRow> all) {
  std::erase_if(all, [&](auto& y) {
    return y.holder() != x.holder() || y.is_for_browser() != x.is_for_browser()
           || y.is_link() != x.is_link() || y.parent() != x.parent();
  });
  if (all.size()
      < (needs_credential(x) ? max_sign_ins : max_browsers_per_token))
    return;
  auto oldest = std::ranges::min(all, {}, &proto::TokenRow::created_ms);
  if (keeps_revocations(ctx) && oldest.is_for_browser())
    revoke_token(ctx, oldest);
  else
    end_token(ctx, oldest);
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
  auto row = x;
  if (!x.parent().empty()) {
    auto parent = std::ranges::find(all, x.parent(), &proto::TokenRow::hash);
    if (parent == all.end())
      return set_error(why, ec::not_found, std::string{token_is_invalid});
    if (parent->is_link()) {
      revoke_token(ctx, *parent);
      row.clear_parent();
    }
  }
  if (is_sign_in)
    make_way_for(ctx, row, std::move(all));
  row.set_created_ms(ctx.date_ms);
  put_token(ctx.view, row);
}

void revoke(context ctx, const std::string& name, proto::Error& why) {
  auto row = get_token(ctx.view, name);
  if (!row)
    return set_error(why, ec::not_found, "there is no token '" + name + "'");
  if (keeps_revocations(ctx))
    revoke_token(ctx, *row);
  else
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
