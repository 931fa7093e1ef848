// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/identity.hpp"

#include "runtime/access/token_rules.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace coppice {

namespace {

/// Returns the index at which the revocation of *name* is, or would be
/// inserted.
int place_of_revocation(const proto::TrustRow& trust, std::string_view name) {
  auto& all = trust.revoked();
  auto is_before = [name](auto& x) { return x.name() < name; };
  return static_cast<int>(
    std::partition_point(all.begin(), all.end(), is_before) - all.begin());
}

} // namespace

std::string_view kind_name(proto::Identity::Kind x) noexcept {
  switch (x) {
    case proto::Identity::CLIENT:
      return "client";
    case proto::Identity::WORKER:
      return "worker";
    case proto::Identity::MANAGER:
      return "manager";
    case proto::Identity::FLEET:
      return "fleet";
    default:
      return "stranger";
  }
}

proto::Identity::Kind parse_holder_kind(std::string_view x) noexcept {
  using id = proto::Identity;
  for (auto kind : {id::CLIENT, id::WORKER, id::MANAGER, id::FLEET})
    if (x == kind_name(kind))
      return kind;
  return id::STRANGER;
}

bool is_node(const proto::Identity& x) noexcept {
  return x.kind() == proto::Identity::WORKER
         || x.kind() == proto::Identity::MANAGER;
}

std::string describe(const proto::Identity& x) {
  return std::string{kind_name(x.kind())} + ' ' + x.name();
}

result<> check_holder_name(std::string_view x) {
  if (is_name(x, max_holder_name))
    return ok();
  return error{ec::invalid_argument,
               in_quotes(x)
                 + " is not a name: 1 to 64 characters of A-Z a-z 0-9 . _ -"};
}

result<> check_identity(const proto::Identity& x) {
  auto is_client = x.kind() == proto::Identity::CLIENT;
  auto is_fleet = x.kind() == proto::Identity::FLEET;
  if (!is_client && !is_fleet && !is_node(x))
    return error{
      ec::invalid_argument,
      "a credential is for a manager, a worker, a fleet or a client"};
  if (is_client ? !is_role(x.role()) : x.role() != proto::TOKEN_ROLE_UNKNOWN)
    return error{ec::invalid_argument,
                 is_client
                   ? "a client needs a role: member, viewer, operator or admin"
                   : "only a client has a role; a node may do anything"};
  if (is_fleet && x.name().size() > max_fleet_name)
    return error{ec::invalid_argument,
                 "the name of a fleet has at most 40 characters"};
  if (!x.fleet().empty()
      && (x.kind() != proto::Identity::WORKER
          || !x.name().starts_with(x.fleet() + '-')))
    return error{ec::invalid_argument,
                 "the name of a worker in this fleet must begin with "
                   + in_quotes(x.fleet() + '-')};
  return check_holder_name(x.name());
}

std::string to_uri(const proto::Identity& x) {
  return "coppice:" + std::string{kind_name(x.kind())} + ':' + x.name() + ':'
         + (is_node(x) ? x.fleet() : std::string{role_name(x.role())}) + ':'
         + std::to_string(x.since_ms());
}

proto::Identity identity_in(std::string_view uri) {
  std::array<std::string_view, 5> parts;
  auto rest = uri;
  for (auto& part : parts) {
    part = rest.substr(0, rest.find(':'));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  proto::Identity x;
  x.set_kind(parse_holder_kind(parts[1]));
  x.set_name(std::string{parts[2]});
  if (is_node(x))
    x.set_fleet(std::string{parts[3]});
  else if (auto role = parse_role(parts[3]))
    x.set_role(role.value());
  x.set_since_ms(leading_number<int64_t>(parts[4]).value_or(0));
  return check_identity(x) && x.kind() != proto::Identity::FLEET
             && to_uri(x) == uri
           ? x
           : proto::Identity{};
}

int64_t revoked_until(const proto::TrustRow& trust, std::string_view name) {
  auto at = place_of_revocation(trust, name);
  return at < trust.revoked_size() && trust.revoked(at).name() == name
           ? trust.revoked(at).until_ms()
           : 0;
}

bool is_revoked(const proto::TrustRow& trust, const proto::Identity& x) {
  auto until
    = std::max(revoked_until(trust, x.name()), revoked_until(trust, x.fleet()));
  return until > 0 && x.since_ms() <= until;
}

std::string revocation_message(const proto::Identity& x) {
  return "the credential of " + describe(x) + " is revoked";
}

bool add_revocation(proto::TrustRow& to, const proto::Revocation& x) {
  auto until = revoked_until(to, x.name());
  if (until >= x.until_ms())
    return false;
  auto at = place_of_revocation(to, x.name());
  if (until == 0) {
    to.add_revoked();
    for (auto i = to.revoked_size() - 1; i > at; --i)
      to.mutable_revoked()->SwapElements(i, i - 1);
  }
  *to.mutable_revoked(at) = x;
  return true;
}

bool supersedes(const proto::CredentialRow& x,
                const proto::CredentialRow& known) {
  auto order = [](auto& y) {
    return std::tuple{y.holder().since_ms(), y.generation(), y.issued_ms()};
  };
  return order(known) < order(x);
}

} // namespace coppice
