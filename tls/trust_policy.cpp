// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/trust_policy.hpp"

#include "runtime/access/identity.hpp"
#include "tls/renewal.hpp"

#include <algorithm>

namespace coppice::tls {

namespace {

const proto::CredentialRow* row_named(const trust_view& view,
                                      const std::string& name) {
  auto found = std::ranges::find_if(
    view.rows, [&](auto& x) { return x.holder().name() == name; });
  return found == view.rows.end() ? nullptr : &*found;
}

/// Returns whether the other managers can still elect a leader.
bool leaves_majority(const trust_view& view, const std::string& revoked) {
  auto left = std::ranges::count_if(view.managers, [&](auto& name) {
    auto* row = row_named(view, name);
    return name != revoked && !(row && row->is_revoked());
  });
  return static_cast<size_t>(left) * 2 > view.managers.size();
}

result<trust_change> plan_revocation(const trust_view& view,
                                     const std::string& name) {
  COPPICE_TRY(check_holder_name(name));
  if (std::ranges::count(view.managers, name) > 0
      && !leaves_majority(view, name))
    return error{ec::conflict,
                 "without " + name
                   + " the managers would have no majority; change the set of "
                     "managers first ('coppice manager')"};
  trust_change out;
  out.command.set_revoke(name);
  auto* row = row_named(view, name);
  auto is_of_fleet = std::ranges::any_of(view.rows, [&](auto& x) {
    return x.holder().kind() == proto::Identity::FLEET
           && name.starts_with(x.holder().name() + '-');
  });
  if (!row && is_of_fleet)
    out.warning = "its machine can join again under another name, until its "
                  "fleet is revoked";
  else if (!row)
    out.warning = "no credential of that name was used so far; 'coppice tls "
                  "list' shows the known credentials";
  else if (row->holder().kind() == proto::Identity::MANAGER)
    out.warning
      = "a manager has the key of the CA, and can issue itself another "
        "credential; if that manager is compromised, disconnect it from the "
        "network, and run 'coppice tls replace'";
  return out;
}

/// Plans the start or the end of a CA rotation.
result<trust_change> plan_succession(const trust_view& view,
                                     const proto::TrustRequest& x) {
  auto refuse
    = [](std::string why) { return error{ec::conflict, std::move(why)}; };
  if (!view.own)
    return refuse("the leading manager has no credential");
  auto& own = *view.own;
  auto& last = view.trust.succession();
  // The leader's credential catches up with the table within a second.
  if (is_successor(own, last) || without_former(own, last))
    return error{ec::not_leader, "the leader is still changing its CA"};
  trust_change out;
  out.command.set_after(view.trust.version());
  auto& next = *out.command.mutable_succession();
  if (x.has_replace()) {
    if (own.former)
      return refuse("the CA is being replaced already; 'coppice tls finish' "
                    "completes the replacement");
    next = make_succession(own, view.now);
    if (auto listed = list_credentials(view, {}); !listed.fleets().empty())
      out.warning
        = "the invitation files of these fleets no longer admit workers, so "
          "invite them again: "
          + some_names({listed.fleets().begin(), listed.fleets().end()});
    return out;
  }
  if (!own.former)
    return refuse("no CA is being replaced");
  auto behind = holders_on_former_ca(view.rows, own.generation(), view.now);
  if (!behind.empty() && !x.force())
    return refuse("not renewed yet: " + some_names(behind)
                  + "; each renews its credential when it next connects; with "
                    "--force, each of them needs a new invitation");
  next.set_certificate(to_pem(own.issuer));
  next.set_is_finished(true);
  return out;
}

} // namespace

void mark_distrusted(trust_view& view, const proto::TrustRow& remembered) {
  auto oldest = view.own->generation() - (view.own->former ? 1 : 0);
  for (auto& x : view.rows)
    if (x.generation() < oldest || is_revoked(remembered, x.holder()))
      x.set_is_revoked(true);
}

result<trust_change> plan_change(const trust_view& view,
                                 const proto::TrustRequest& x) {
  if (x.has_revoke())
    return plan_revocation(view, x.revoke());
  if (x.has_replace() || x.has_finish())
    return plan_succession(view, x);
  return error{ec::protocol_violation,
               "this version of Coppice does not know this change"};
}

proto::CredentialsReply list_credentials(const trust_view& view,
                                         const proto::CredentialsRequest& x) {
  proto::CredentialsReply out;
  authority_info ca;
  if (auto* own = view.own) {
    ca = {own->generation(), expires_at(own->issuer), own->former != nullptr};
    out.set_authorities(own->authorities());
  }
  for (auto& concern : credential_concerns(view.rows, ca, view.now))
    *out.add_concerns() = std::move(concern);
  for (auto& row : view.rows)
    if (row.holder().kind() == proto::Identity::FLEET && !row.is_revoked()
        && row.expires_ms() > view.now
        && (!view.own || row.generation() == view.own->generation()))
      out.add_fleets(row.holder().name());
  if (!x.only_concerns())
    out.mutable_credentials()->Add(view.rows.begin(), view.rows.end());
  return out;
}

} // namespace coppice::tls
