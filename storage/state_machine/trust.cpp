// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the cluster group about credentials.

#include "runtime/access/identity.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

namespace {

result<> record_credential_use(context ctx, const proto::CredentialRow& x) {
  if (auto okay = check_identity(x.holder()); !okay)
    return okay;
  auto known = get_credential(ctx.view, x.holder().name());
  if (!known || supersedes(x, *known))
    put_credential(ctx.view, x);
  return ok();
}

void put_trust_with_new_version(context ctx, proto::TrustRow x) {
  // Based on the date, so that a restored cluster never repeats a version.
  x.set_version(std::max(x.version() + 1, ctx.date_ms));
  put_trust(ctx.view, x);
}

result<> revoke_name(context ctx, const std::string& name) {
  if (auto okay = check_holder_name(name); !okay)
    return okay;
  auto known = get_credential(ctx.view, name).value_or(proto::CredentialRow{});
  proto::Revocation x;
  x.set_name(name);
  // The clock of the manager that issued the invitation may be ahead.
  x.set_until_ms(std::max(ctx.date_ms, known.holder().since_ms()));
  auto trust = get_trust(ctx.view);
  add_revocation(trust, x);
  put_trust_with_new_version(ctx, std::move(trust));
  if (keeps_accounts(ctx))
    for (auto& token : get_tokens(ctx.view))
      if (token.holder() == name)
        erase_token(ctx.view, token.name());
  if (auto person = get_person(ctx.view, name); !person.name().empty()) {
    person.set_is_revoked(true);
    put_person(ctx.view, person);
  }
  known.mutable_holder()->set_name(name);
  put_credential(ctx.view, known);
  return ok();
}

result<> put_succession(context ctx, const proto::TrustCommand& x) {
  auto trust = get_trust(ctx.view);
  if (trust.version() != x.after())
    return error{ec::conflict,
                 "somebody else has just changed the trust; try again"};
  *trust.mutable_succession() = x.succession();
  put_trust_with_new_version(ctx, std::move(trust));
  return ok();
}

} // namespace

void apply_trust(context ctx, const proto::TrustCommand& command,
                 proto::TrustOutcome& outcome) {
  auto done = command.has_used() ? record_credential_use(ctx, command.used())
              : command.has_succession() ? put_succession(ctx, command)
                                         : revoke_name(ctx, command.revoke());
  if (!done)
    set_error(*outcome.mutable_error(), done.error().code,
              done.error().message);
}

} // namespace coppice::state_machine
