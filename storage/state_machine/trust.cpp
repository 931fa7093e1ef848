// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the cluster group about credentials.

#include "runtime/access/identity.hpp"
#include "runtime/access/revocations.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/revocations.hpp"

#include <algorithm>
#include <limits>
#include <set>

namespace coppice::state_machine {

namespace {

result<> record_credential_use(context ctx, const proto::CredentialRow& x) {
  COPPICE_TRY(check_identity(x.holder()));
  auto known = get_credential(ctx.view, x.holder().name());
  if (!known || supersedes(x, *known))
    put_credential(ctx.view, x);
  return ok();
}

void raise_version(context ctx, proto::TrustRow& x) {
  // Based on the date, so that a restored cluster never repeats a version.
  x.set_version(std::max(x.version() + 1, ctx.date_ms));
}

void record_revocations(context ctx, const proto::TrustRow& x) {
  auto trust = get_whole_trust(ctx.view);
  merge_revocations(trust, x, ctx.date_ms);
  if (!keeps_revocations(ctx))
    trust.clear_tokens();
  raise_version(ctx, trust);
  put_whole_trust(ctx.view, std::move(trust));
}

/// Ends the tokens and triggers of a name that date from *until_ms* or earlier.
void end_tokens_and_triggers(context ctx, const std::string& name,
                             int64_t until_ms) {
  for (auto& x : get_tokens(ctx.view))
    if ((x.holder().empty() ? x.name() : x.holder()) == name
        && (x.holder_since_ms() != 0 ? x.holder_since_ms() : x.created_ms())
             <= until_ms)
      end_token(ctx, x);
  for (auto& x : get_triggers_of(ctx.view, name))
    if (x.changed_ms() <= until_ms)
      suspend_trigger(ctx, x);
}

void mark_revoked(context ctx, const std::string& name) {
  if (auto person = get_person(ctx.view, name); !person.name().empty()) {
    person.set_is_revoked(true);
    put_person(ctx.view, person);
  }
  auto known = get_credential(ctx.view, name).value_or(proto::CredentialRow{});
  known.mutable_holder()->set_name(name);
  put_credential(ctx.view, known);
}

result<> revoke_name(context ctx, const std::string& name) {
  COPPICE_TRY(check_holder_name(name));
  auto known = get_credential(ctx.view, name).value_or(proto::CredentialRow{});
  proto::TrustRow change;
  auto& x = *change.add_revoked();
  x.set_name(name);
  // The clock of the manager that issued the invitation may be ahead.
  x.set_until_ms(std::max(ctx.date_ms, known.holder().since_ms()));
  record_revocations(ctx, change);
  if (keeps_revocations(ctx))
    end_tokens_and_triggers(ctx, name, std::numeric_limits<int64_t>::max());
  else if (keeps_accounts(ctx))
    for (auto& token : get_tokens(ctx.view))
      if (token.holder() == name)
        erase_token(ctx.view, token.name());
  mark_revoked(ctx, name);
  return ok();
}

result<> put_succession(context ctx, const proto::TrustCommand& x) {
  auto trust = get_trust(ctx.view);
  if (trust.version() != x.after())
    return error{ec::conflict,
                 "somebody else has just changed the trust; try again"};
  *trust.mutable_succession() = x.succession();
  raise_version(ctx, trust);
  put_trust(ctx.view, trust);
  return ok();
}

} // namespace

bool keeps_revocations(context ctx) {
  return get_format(ctx.view) >= safe_defaults_format;
}

void end_token(context ctx, const proto::TokenRow& x) {
  erase_token(ctx.view, x.name());
  if (x.is_for_browser())
    return;
  for (auto& other : get_tokens(ctx.view))
    if (other.parent() == x.hash())
      erase_token(ctx.view, other.name());
}

void revoke_token(context ctx, const proto::TokenRow& x) {
  end_token(ctx, x);
  proto::TrustRow change;
  *change.add_tokens() = revocation_of(x, ctx.date_ms);
  record_revocations(ctx, change);
}

void repeat_revocations(context ctx, const proto::TrustRow& x) {
  auto missing = missing_revocations(get_whole_trust(ctx.view), x);
  if (missing.ByteSizeLong() == 0)
    return;
  record_revocations(ctx, missing);
  std::set<std::string> hashes;
  for (auto& token : missing.tokens())
    hashes.insert(token.hash());
  for (auto& token : get_tokens(ctx.view))
    if (hashes.contains(revocation_of(token, 0).hash()))
      end_token(ctx, token);
  for (auto& person : missing.revoked()) {
    auto& name = person.name();
    if (!check_holder_name(name))
      continue;
    end_tokens_and_triggers(ctx, name, person.until_ms());
    auto known = get_credential(ctx.view, name);
    auto is_back = get_token(ctx.view, name)
                   || (known && known->holder().since_ms() > person.until_ms());
    if (!is_back)
      mark_revoked(ctx, name);
  }
}

void apply_trust(context ctx, const proto::TrustCommand& command,
                 proto::TrustOutcome& outcome) {
  if (command.has_remembered())
    return repeat_revocations(ctx, command.remembered());
  auto done = command.has_used() ? record_credential_use(ctx, command.used())
              : command.has_succession() ? put_succession(ctx, command)
                                         : revoke_name(ctx, command.revoke());
  if (!done)
    set_error(*outcome.mutable_error(), done.error().code,
              done.error().message);
}

} // namespace coppice::state_machine
