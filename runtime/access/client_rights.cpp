// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/client_rights.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/access/token_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

request_role role_for(const proto::Request& x) {
  // These fields are set only by a node that reports on itself, or a manager
  // that forwards a request.
  if (!x.services().node().empty() || x.services().reports_size() > 0
      || !x.group().empty())
    return request_role::node;
  // The store cannot verify these fields, so only nodes may set them.
  if (x.store_files().damaged_size() > 0
      || x.store_files().uploader().credit_bytes() > 0
      || std::ranges::any_of(x.store_files().objects(),
                             [](auto& y) { return y.bucket() != 0; }))
    return request_role::node;
  return rule_of(x.kind_case()).role;
}

result<> admit_request(const proto::Identity& client, proto::Request& x) {
  if (rule_of(x.kind_case()).scope == request_scope::unknown)
    return error{ec::protocol_violation,
                 "this version of Coppice does not know this request"};
  auto wanted = role_for(x);
  if (wanted == request_role::node)
    return error{ec::invalid_argument, "only nodes may send this request"};
  auto min_role = wanted == request_role::admin ? proto::ADMIN
                  : wanted == request_role::op  ? proto::OPERATOR
                                                : proto::VIEWER;
  if (client.role() == proto::TOKEN_ROLE_UNKNOWN)
    return error{ec::invalid_argument, "this user needs a credential"};
  // The DIRECTORY checks what a member asks; see runtime/members.
  if (client.role() < min_role
      && (client.role() != proto::MEMBER || min_role == proto::ADMIN))
    return error{ec::invalid_argument,
                 "this needs the role " + std::string{role_name(min_role)}
                   + ", and " + describe(client) + " has the role "
                   + std::string{role_name(client.role())}};
  x.set_by(describe(client));
  x.set_role(client.role());
  x.set_from_fleet(client.fleet());
  if (x.has_sign_in())
    *x.mutable_sign_in()->mutable_holder() = client;
  return ok();
}

result<> check_fleet_rights(const proto::Request& x) {
  if (x.from_fleet().empty()
      || (role_for(x) != request_role::admin && !x.has_sign_in()))
    return ok();
  return error{ec::invalid_argument,
               "this cannot be done from a node of fleet " + x.from_fleet()
                 + "; use a manager, or the credential of an admin"};
}

void censor_reply(const proto::Identity& client, proto::Reply& x) {
  // An operator needs the environment to roll a service back.
  if (client.role() != proto::VIEWER || !x.has_services())
    return;
  for (auto& row : *x.mutable_services()->mutable_services())
    row = without_secrets(std::move(row));
}

proto::ServiceRow without_secrets(proto::ServiceRow x) {
  x.mutable_spec()->clear_environment();
  if (x.has_previous())
    x.mutable_previous()->mutable_spec()->clear_environment();
  if (x.deploy().has_good())
    x.mutable_deploy()->mutable_good()->mutable_spec()->clear_environment();
  return x;
}

bool is_token_refused(const proto::Error& x) {
  auto code = static_cast<ec>(x.code());
  return code == ec::forbidden || code == ec::not_found
         || code == ec::invalid_argument || code == ec::protocol_violation;
}

} // namespace coppice
