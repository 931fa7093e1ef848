// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that answers requests about tokens.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/access/sign_ins.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/group_name.hpp"
#include "runtime/share/owner.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"
#include "tls/keys.hpp"
#include "tls/trust_policy.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Returns the tokens, and the sign-ins whose credentials are trusted.
std::vector<proto::TokenRow> trusted_tokens(const table_view& view,
                                            const tls::keyring* keyring) {
  auto all = get_tokens(view);
  if (!keyring)
    std::erase_if(all, needs_credential);
  if (std::ranges::none_of(all, needs_credential))
    return all;
  auto keys = keyring->get();
  tls::trust_view known{&keys->own, {}, {}, {}, wall_clock_ms()};
  known.rows = get_credentials(view);
  mark_distrusted(known, keys->trust);
  // The trust state in the tables may be newer than this node's, or older
  // after a restore, so apply both.
  for (auto& trust : {keys->trust, get_trust(view)})
    reconcile_sign_ins(all, known.rows, trust);
  return all;
}

} // namespace

proto::Reply directory_state::tokens(const proto::Request& x) const {
  std::vector<proto::TokenRow> all;
  auto read = read_cluster([&](const table_view& view) {
    all = trusted_tokens(view, options.keys.get());
    // A gateway without tokens accepts requests from its own machine. This
    // dummy token, which nobody can present, makes it require authentication.
    if (x.by().empty() && has_members(view)) {
      all.emplace_back().set_name("members");
      all.back().set_hash(std::string(token_hash_bytes, '\0'));
    }
  });
  if (!x.tokens().with_sign_ins())
    std::erase_if(all, [](auto& row) { return !row.holder().empty(); });
  proto::Reply reply;
  reply.mutable_tokens()->mutable_tokens()->Add(all.begin(), all.end());
  return read ? reply : not_leader(cluster_group);
}

void directory_state::change_browser(const lead_info& to,
                                     const proto::SignInRequest& x,
                                     const reply_handler& f) {
  auto token = render_token(tls::random_bytes(token_secret_bytes));
  result<proto::TokenCommand> change
    = to_error(not_leader(cluster_group).error());
  read_cluster([&](const table_view& view) {
    change = plan_browser_change(x, trusted_tokens(view, options.keys.get()),
                                 hash_token(token), wall_clock_ms(),
                                 options.validity);
  });
  if (!change) {
    auto reply = refusal(change.error());
    return f(reply);
  }
  proto::Command command;
  *command.mutable_token() = std::move(change.value());
  change_cluster(to, std::move(command), saving_revocations(f),
                 [token = x.has_open() ? token : ""](auto& said, auto& reply) {
                   reply.mutable_token()->set_token(token);
                   return &said.token().error();
                 });
}

void directory_state::change_token(const lead_info& to, const proto::Request& x,
                                   const reply_handler& f) {
  if (x.sign_in().has_open() || x.sign_in().has_close())
    return change_browser(to, x.sign_in(), f);
  auto refuse = [&f](const error& why) {
    auto reply = refusal(why);
    f(reply);
  };
  proto::Command command;
  auto& change = *command.mutable_token() = x.token().change();
  if (x.has_sign_in() && (!x.sign_in().has_holder() || !options.keys))
    return refuse({ec::conflict, "a sign-in needs TLS and a credential"});
  if (x.has_sign_in()) {
    auto is_link = x.sign_in().is_for_browser();
    *change.mutable_created() = make_sign_in(
      x.sign_in(), wall_clock_ms(), is_link ? link_life : options.validity);
    change.mutable_created()->set_is_link(is_link);
  }
  if (change.has_created())
    change.mutable_created()->set_by(owner_named_by(x.by()));
  if (auto& row = change.created();
      row.role() == proto::MEMBER && row.holder().empty()
      && !person_named_by(author_for(row.name())).is_member())
    return refuse({ec::conflict, row.name() + " is not a member yet"});
  if (auto okay = check_token_change(change); !okay)
    return refuse(okay.error());
  change_cluster(to, std::move(command), saving_revocations(f),
                 [](const proto::Outcome& said, proto::Reply& reply) {
                   reply.mutable_token();
                   return &said.token().error();
                 });
}

} // namespace coppice
