// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/trust_rows.hpp"

#include "runtime/access/identity.hpp"
#include "storage/rows/codec.hpp"

#include <algorithm>

namespace coppice {

using namespace row_codec;

namespace {

/// Key of the `TrustRow`; it is not a valid name for a credential's holder.
constexpr std::string_view trust_key = "*";

} // namespace

proto::TrustRow get_trust(const table_view& view) {
  return get_message<proto::TrustRow>(view, table::credential, trust_key)
    .value_or(proto::TrustRow{});
}

void put_trust(table_view& view, const proto::TrustRow& x) {
  put_message(view, table::credential, trust_key, x);
}

std::optional<proto::CredentialRow> get_credential(const table_view& view,
                                                   std::string_view name) {
  return get_message<proto::CredentialRow>(view, table::credential, name);
}

std::vector<proto::CredentialRow> get_credentials(const table_view& view) {
  auto trust = get_trust(view);
  std::vector<proto::CredentialRow> out;
  for_each_row(view, table::credential, "", [&](auto key, auto) {
    if (auto x = key == trust_key ? std::nullopt : get_credential(view, key)) {
      x->set_is_revoked(is_revoked(trust, x->holder()));
      out.push_back(std::move(*x));
    }
    return true;
  });
  return out;
}

void put_credential(table_view& view, const proto::CredentialRow& x) {
  put_message(view, table::credential, x.holder().name(), x);
}

proto::PersonRow get_person(const table_view& view, std::string_view name) {
  if (name.empty())
    return {};
  return get_message<proto::PersonRow>(view, table::person, name)
    .value_or(proto::PersonRow{});
}

std::vector<proto::PersonRow> get_people(const table_view& view) {
  std::vector<proto::PersonRow> out;
  for_each_row(view, table::person, "", [&](auto key, auto) {
    out.push_back(get_person(view, key));
    return true;
  });
  return out;
}

void put_person(table_view& view, const proto::PersonRow& x) {
  put_message(view, table::person, x.name(), x);
}

bool has_members(const table_view& view) {
  return std::ranges::any_of(
    get_people(view), [](auto& x) { return x.is_member() && !x.is_revoked(); });
}

} // namespace coppice
