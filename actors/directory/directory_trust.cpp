// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that answers requests about credentials.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/access/revocations.hpp"
#include "runtime/access/sign_ins.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/query/people_query.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"
#include "tls/renewal.hpp"
#include "tls/trust_policy.hpp"

#include <utility>
#include <vector>

namespace coppice {

namespace {

proto::Reply missing_credential_reply(const std::string& node) {
  return refusal(ec::conflict,
                 "manager " + node
                   + " runs without TLS; it needs 'coppice tls create' or "
                     "'coppice tls join', and then a restart");
}

void add_current_managers(const table_view& view, auto& out) {
  for (auto& row : get_managers(view))
    if (!row.removed())
      *out.add_managers() = row;
}

/// Appends what an admin may have to do after revoking *name*.
void add_aftermath(const table_view& view, const std::string& name,
                   std::string& out) {
  auto add = [&](const std::string& x) {
    out += (out.empty() || x.empty() ? "" : "; ") + x;
  };
  // A person who has only a token is no misspelled name.
  if (get_token(view, name) && !get_credential(view, name))
    out.clear();
  add(describe_surviving_tokens(get_tokens(view), name));
  std::vector<std::string> triggers;
  for (auto& row : get_triggers_of(view, name))
    triggers.push_back(trigger_in(row).name());
  if (!triggers.empty())
    add("these triggers are paused until somebody takes them over: "
        + some_names(triggers));
}

} // namespace

result<> directory_state::complete_fleet(proto::InviteRequest& x) const {
  auto& fleet = x.holder().name();
  auto is_taken = false;
  x.set_cluster(options.cluster);
  x.clear_managers();
  auto read = read_cluster([&](const table_view& view) {
    auto known = get_credential(view, fleet);
    is_taken = known && known->holder().kind() != proto::Identity::FLEET
               && !is_revoked(get_trust(view), known->holder());
    for (auto& row : get_managers(view)) {
      if (row.removed())
        continue;
      // A new cluster records its managers' credentials a moment later.
      is_taken |= !known && row.name() == fleet;
      if (!row.address().empty())
        x.add_managers(row.address());
    }
  });
  if (!read)
    return to_error(not_leader(cluster_group).error());
  if (is_taken)
    return error{ec::conflict,
                 "a node or client has the name " + fleet
                   + ", and would be revoked with the fleet; choose another"};
  return ok();
}

void directory_state::invite(proto::Request& x, const reply_handler& f) {
  if (!options.keys) {
    auto reply = missing_credential_reply(options.node);
    return f(reply);
  }
  if (x.invite().holder().kind() == proto::Identity::FLEET)
    if (auto okay = complete_fleet(*x.mutable_invite()); !okay) {
      auto reply = refusal(okay.error());
      return f(reply);
    }
  proto::Request note;
  *note.mutable_invited() = x.invite();
  note.set_by(x.by());
  deliver(
    options.trust_keeper, std::move(x), [this, note, f](proto::Reply& made) {
      if (made.has_error())
        return f(made);
      made.mutable_invite()->set_cluster(options.cluster);
      read_cluster([&](const table_view& view) {
        add_current_managers(view, *made.mutable_invite());
        made.mutable_invite()->set_misses_member_workers(
          note.invited().holder().role() == proto::MEMBER
          && !has_member_workers(view));
      });
      // Managers are invited before there is a leader, so such invitations
      // appear only in the node's log.
      auto& who = note.invited();
      auto must_be_stored
        = who.holder().role() == proto::MEMBER || who.has_account();
      ask(cluster_group, note,
          [made, must_be_stored, f](proto::Reply& stored) mutable {
            auto is_conflict = code_of(stored.error()) == ec::conflict;
            f(is_conflict || (stored.has_error() && must_be_stored) ? stored
                                                                    : made);
          });
    });
}

void directory_state::answer_trust(const lead_info& to, const proto::Request& x,
                                   const reply_handler& f) {
  auto answer = [&f](proto::Reply reply) { f(reply); };
  auto keys = options.keys ? options.keys->get() : nullptr;
  tls::trust_view known{
    keys ? &keys->own : nullptr, {}, {}, {}, wall_clock_ms()};
  auto read = read_cluster([&](const table_view& view) {
    known.trust = get_trust(view);
    known.rows = get_credentials(view);
    for (auto& row : get_managers(view))
      known.managers.push_back(row.name());
  });
  if (!read)
    return answer(not_leader(cluster_group));
  if (keys)
    mark_distrusted(known, keys->trust);
  if (x.has_credentials()) {
    proto::Reply reply;
    *reply.mutable_credentials() = list_credentials(known, x.credentials());
    read_cluster([&](const table_view& view) {
      add_member_concerns(view, *reply.mutable_credentials());
    });
    return f(reply);
  }
  auto change = plan_change(known, x.trust());
  if (!change)
    return answer(refusal(change.error()));
  if (x.trust().has_revoke())
    read_cluster([&](const table_view& view) {
      add_aftermath(view, x.trust().revoke(), change.value().warning);
    });
  proto::Command command;
  *command.mutable_trust() = std::move(change.value().command);
  auto stop_work = [this, who = x.trust().revoke(), f](proto::Reply& reply) {
    if (reply.has_error() || who.empty())
      return f(reply);
    stop_work_of({who}, [reply, f](proto::Reply& stopped) mutable {
      if (stopped.has_error())
        stopped.mutable_error()->mutable_message()->insert(
          0, "the name is revoked, but revoke it again to stop its "
             "triggers and services: ");
      f(stopped.has_error() ? stopped : reply);
    });
  };
  change_cluster(to, std::move(command), saving_revocations(stop_work),
                 [warning = change.value().warning](const proto::Outcome& said,
                                                    proto::Reply& reply) {
                   reply.mutable_trust()->set_warning(warning);
                   return &said.trust().error();
                 });
}

proto::Reply directory_state::renew(const proto::RenewRequest& x) const {
  if (!options.keys)
    return missing_credential_reply(options.node);
  proto::TrustRow trust;
  if (!read_cluster([&](const table_view& view) { trust = get_trust(view); }))
    return not_leader(cluster_group);
  auto keys = options.keys->get();
  // Add the revocations that this node remembers: a restore may have removed
  // some from the tables.
  for (auto& revocation : keys->trust.revoked())
    add_revocation(trust, revocation);
  auto granted = tls::answer_renewal(keys->own, x, trust,
                                     {wall_clock_ms(), options.validity});
  if (!granted)
    return refusal(granted.error());
  proto::Reply reply;
  reply.mutable_renew()->set_grant(std::move(granted.value()));
  return reply;
}

directory_state::reply_handler
directory_state::saving_revocations(reply_handler f) {
  return [this, f = std::move(f)](proto::Reply& reply) {
    if (reply.has_error() || !options.trust_keeper)
      return f(reply);
    proto::Request save;
    read_cluster([&](const table_view& view) {
      *save.mutable_check_in()->mutable_remembered() = get_whole_trust(view);
    });
    deliver(options.trust_keeper, std::move(save),
            [reply, f](proto::Reply&) mutable { f(reply); });
  };
}

void directory_state::revoke_again(const lead_info& to,
                                   const proto::TrustRow& x,
                                   const reply_handler& f) {
  auto send_trust = [this, f](proto::Reply& done) {
    proto::Reply reply = not_leader(cluster_group);
    read_cluster([&](const table_view& view) {
      *reply.mutable_check_in()->mutable_trust() = get_whole_trust(view);
    });
    f(done.has_error() ? done : reply);
  };
  proto::Command command;
  auto& missing = *command.mutable_trust()->mutable_remembered();
  read_cluster([&](const table_view& view) {
    missing = missing_revocations(get_whole_trust(view), x);
  });
  if (proto::Reply nothing; missing.ByteSizeLong() == 0)
    return send_trust(nothing);
  std::vector<std::string> names;
  for (auto& person : missing.revoked())
    names.push_back(person.name());
  auto stop_work = [this, names, send_trust](proto::Reply& reply) {
    reply.has_error() ? send_trust(reply) : stop_work_of(names, send_trust);
  };
  change_cluster(to, std::move(command), stop_work,
                 [](auto& said, auto&) { return &said.trust().error(); });
}

void directory_state::check_in(const lead_info& to,
                               const proto::CheckInRequest& x,
                               const reply_handler& f) {
  auto answer = [&f](proto::Reply reply) { f(reply); };
  if (x.remembered().ByteSizeLong() > 0)
    return revoke_again(to, x.remembered(), f);
  proto::TrustRow trust;
  proto::CheckInReply known_managers;
  credential_rows unrecorded{x.clients().begin(), x.clients().end()};
  unrecorded.push_back(x.credential());
  auto read = read_cluster([&](const table_view& view) {
    trust = get_trust(view);
    if (trust.version() != x.known())
      trust = get_whole_trust(view);
    add_current_managers(view, known_managers);
    std::erase_if(unrecorded, [&](auto& used) {
      // The credentials of fleet nodes are not recorded.
      if (!check_identity(used.holder()) || !used.holder().fleet().empty())
        return true;
      auto known = get_credential(view, used.holder().name());
      return known && !supersedes(used, *known);
    });
  });
  if (!read)
    return answer(not_leader(cluster_group));
  if (trust.version() == x.known())
    return record_uses(to, std::move(unrecorded),
                       [known_managers, f](proto::Reply& reply) {
                         if (reply.has_check_in())
                           *reply.mutable_check_in() = known_managers;
                         f(reply);
                       });
  // Send new revocations without waiting for a write. The node reports its
  // credentials again at its next check-in.
  proto::Reply reply;
  *reply.mutable_check_in()->mutable_trust() = std::move(trust);
  f(reply);
}

void directory_state::record_uses(const lead_info& to, credential_rows xs,
                                  const reply_handler& f) {
  if (xs.empty()) {
    proto::Reply reply;
    reply.mutable_check_in();
    return f(reply);
  }
  proto::Command command;
  *command.mutable_trust()->mutable_used() = std::move(xs.back());
  xs.pop_back();
  auto record_rest = [this, to, rest = std::move(xs), f](proto::Reply& reply) {
    reply.has_error() ? f(reply) : record_uses(to, rest, f);
  };
  change_cluster(to, std::move(command), record_rest,
                 [](auto& said, auto&) { return &said.trust().error(); });
}

} // namespace coppice
