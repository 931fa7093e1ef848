// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/client_rights.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/private_env.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr auto hidden_value = "(hidden)";

/// `sbatch` stores its options in variables, where `squeue` reads them.
bool is_slurm_setting(const proto::ExecPayload& x, const std::string& name) {
  return x.env().contains(slurm_uid_variable)
         && (name.starts_with("SLURM_") || name.starts_with("COPPICE_SLURM_"));
}

/// Finds the specs by reflection, so that it also covers new kinds of replies.
void hide_variables(google::protobuf::Message& x) {
  using google::protobuf::DynamicCastToGenerated;
  if (auto* exec = DynamicCastToGenerated<proto::ExecPayload>(&x))
    for (auto& [name, value] : *exec->mutable_env())
      if (!is_slurm_setting(*exec, name))
        value = hidden_value;
  if (auto* service = DynamicCastToGenerated<proto::ServiceSpec>(&x))
    for (auto& variable : *service->mutable_environment())
      variable.second = hidden_value;
  auto& access = *x.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access.ListFields(x, &fields);
  for (auto* field : fields) {
    if (field->message_type() == nullptr || field->is_map())
      continue;
    if (!field->is_repeated())
      hide_variables(*access.MutableMessage(&x, field));
    else
      for (auto i = 0; i < access.FieldSize(x, field); ++i)
        hide_variables(*access.MutableRepeatedMessage(&x, field, i));
  }
}

} // namespace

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

void censor_reply(proto::TokenRole role, proto::Reply& x) {
  if (role == proto::VIEWER)
    hide_variables(x);
}

proto::ServiceRow without_secrets(proto::ServiceRow x) {
  hide_variables(x);
  return x;
}

bool is_token_refused(const proto::Error& x) {
  auto code = code_of(x);
  return code == ec::forbidden || code == ec::not_found
         || code == ec::invalid_argument;
}

} // namespace coppice
