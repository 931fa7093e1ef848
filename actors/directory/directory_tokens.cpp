// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that answers requests about tokens.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "runtime/access/sign_ins.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/group_name.hpp"
#include "runtime/share/owner.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/tables/formats.hpp"
#include "tls/trust_policy.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

proto::Reply directory_state::tokens(const proto::Request& x) const {
  auto keys = options.keys ? options.keys->get() : nullptr;
  auto is_sign_in = [](auto& row) { return !row.holder().empty(); };
  std::vector<proto::TokenRow> all;
  auto read = read_cluster([&](const table_view& view) {
    all = get_tokens(view);
    // A gateway without tokens accepts requests from any task on its machine.
    // This dummy token, which nobody can present, makes gateways of all
    // versions require authentication.
    if (x.by().empty() && has_members(view)) {
      all.emplace_back().set_name("members");
      all.back().set_hash(std::string(token_hash_bytes, '\0'));
    }
    if (!x.tokens().with_sign_ins() || !keys)
      std::erase_if(all, is_sign_in);
    if (std::ranges::none_of(all, is_sign_in))
      return;
    tls::trust_view known{&keys->own, {}, {}, {}, wall_clock_ms()};
    known.rows = get_credentials(view);
    mark_distrusted(known, keys->trust);
    // The trust state in the tables may be newer than this node's, or older
    // after a restore, so apply both.
    for (auto& trust : {keys->trust, get_trust(view)})
      reconcile_sign_ins(all, known.rows, trust);
  });
  proto::Reply reply;
  reply.mutable_tokens()->mutable_tokens()->Add(all.begin(), all.end());
  return read ? reply : not_leader(cluster_group);
}

void directory_state::change_token(const lead_info& to, const proto::Request& x,
                                   const reply_handler& f) {
  auto refuse = [&f](const error& why) {
    auto reply = refusal(why);
    f(reply);
  };
  proto::Command command;
  auto& change = *command.mutable_token() = x.token().change();
  if (x.has_sign_in() && (!x.sign_in().has_holder() || !options.keys))
    return refuse({ec::conflict, "a sign-in needs TLS and a credential"});
  if (x.has_sign_in())
    *change.mutable_created()
      = make_sign_in(x.sign_in(), wall_clock_ms(), options.validity);
  auto known = expect_format(*to.store, sharing_format);
  if (!known && !change.created().holder().empty())
    return refuse(known.error());
  if (known && change.has_created())
    change.mutable_created()->set_by(owner_named_by(x.by()));
  if (auto& row = change.created();
      row.role() == proto::MEMBER && row.holder().empty()
      && !person_named_by(author_for(row.name())).is_member())
    return refuse({ec::conflict, row.name() + " is not a member yet"});
  if (auto okay = check_token_change(change); !okay)
    return refuse(okay.error());
  change_cluster(to, std::move(command), f,
                 [](const proto::Outcome& said, proto::Reply& reply) {
                   reply.mutable_token();
                   return &said.token().error();
                 });
}

} // namespace coppice
