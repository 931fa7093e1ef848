// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that keeps the list of members and Unix accounts.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/access/people.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/share/owner.hpp"
#include "storage/query/people_query.hpp"
#include "storage/rows/trust_rows.hpp"
#include "tls/invitation.hpp"

#include <utility>

namespace coppice {

namespace {

/// Sends requests one after the other, until one fails.
void send_in_sequence(directory_state& from, std::vector<proto::Request> xs,
                      const directory_state::reply_handler& f) {
  proto::Reply done;
  if (xs.empty())
    return f(done);
  auto next = std::move(xs.back());
  xs.pop_back();
  from.ask(cluster_group, std::move(next),
           [&from, rest = std::move(xs), f](proto::Reply& reply) {
             reply.has_error() ? f(reply) : send_in_sequence(from, rest, f);
           });
}

} // namespace

proto::PersonRow directory_state::person_named_by(const std::string& by) const {
  proto::PersonRow out;
  if (auto who = owner_named_by(by); !who.empty() && !who.ends_with('?'))
    read_cluster([&](const table_view& view) { out = get_person(view, who); });
  return out;
}

proto::Reply directory_state::people() const {
  proto::Reply reply;
  auto read = read_cluster([&](const table_view& view) {
    auto all = get_people(view);
    reply.mutable_people()->mutable_people()->Add(all.begin(), all.end());
    add_roles(view, {wall_clock_ms(), tls::invitation_life},
              *reply.mutable_people());
  });
  return read ? reply : not_leader(cluster_group);
}

proto::Reply directory_state::describe_caller(const proto::Request& x) const {
  auto person = person_named_by(x.by());
  proto::Reply reply;
  auto& out = *reply.mutable_caller();
  out.set_name(owner_named_by(x.by()));
  // Without TLS, everybody may do everything.
  out.set_role(x.role() == proto::TOKEN_ROLE_UNKNOWN ? proto::ADMIN : x.role());
  *out.mutable_products() = person.products();
  out.set_account(person.account());
  return reply;
}

void directory_state::change_person(const lead_info& to,
                                    const proto::PersonCommand& x,
                                    const reply_handler& f) {
  auto okay = check_person_change(x);
  if (okay && (x.is_member() || !x.account().empty()))
    read_cluster([&](const table_view& view) { okay = check_only_tls(view); });
  if (okay)
    read_cluster([&](auto& view) { okay = check_name_is_free(view, x); });
  if (!okay) {
    auto reply = refusal(okay.error());
    return f(reply);
  }
  proto::Command command;
  *command.mutable_person() = x;
  change_cluster(to, std::move(command), f,
                 [](auto& said, auto&) { return &said.person().error(); });
}

void directory_state::note_invitation(const lead_info& to,
                                      const proto::InviteRequest& x,
                                      const reply_handler& f) {
  proto::PersonCommand change;
  change.set_name(x.holder().name());
  change.set_is_member(x.holder().role() == proto::MEMBER);
  *change.mutable_products() = x.products();
  if (x.has_account())
    change.set_account(x.account());
  // The row ends a revocation before the new credential is recorded.
  auto is_known = false;
  read_cluster([&](const table_view& view) {
    is_known = !get_person(view, change.name()).name().empty()
               || is_locked_out(view, change.name());
  });
  auto needs_row = is_known || change.is_member() || x.has_account()
                   || !x.products().empty();
  if (proto::Reply nothing;
      x.holder().kind() != proto::Identity::CLIENT || !needs_row)
    return f(nothing);
  change_person(to, change, f);
}

void directory_state::stop_work_of(const std::vector<std::string>& names,
                                   const reply_handler& f) {
  std::vector<proto::Request> all;
  read_cluster([&](const table_view& view) {
    for (const auto& who : names)
      for (auto& x : requests_to_stop(view, who))
        all.push_back(std::move(x));
  });
  send_in_sequence(*this, std::move(all), f);
}

void directory_state::check_token(proto::Request& x, const reply_handler& f) {
  route_ids(x, [this, f](proto::Reply& reply) {
    result<proto::TokenRole> role = to_error(not_leader(cluster_group).error());
    if (!reply.has_error())
      read_cluster([&](const table_view& view) {
        role = role_of_attempt(view, reply.check_token());
      });
    if (role)
      reply.mutable_check_token()->set_role(role.value());
    else if (!reply.has_error())
      reply = refusal(role.error());
    f(reply);
  });
}

} // namespace coppice
