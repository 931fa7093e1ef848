// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/trust_rows.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/access/people.hpp"
#include "storage/rows/codec.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

using namespace row_codec;

namespace {

/// Key of the `TrustRow`; it is not a valid name for a credential's holder.
constexpr std::string_view trust_key = "*";

constexpr std::string_view revoked_tokens_key = "*tokens";

} // namespace

proto::TrustRow get_trust(const table_view& view) {
  return get_message<proto::TrustRow>(view, table::credential, trust_key)
    .value_or(proto::TrustRow{});
}

void put_trust(table_view& view, const proto::TrustRow& x) {
  put_message(view, table::credential, trust_key, x);
}

proto::TrustRow get_whole_trust(const table_view& view) {
  auto out = get_trust(view);
  if (auto tokens = get_message<proto::TrustRow>(view, table::credential,
                                                 revoked_tokens_key))
    out.mutable_tokens()->Swap(tokens->mutable_tokens());
  return out;
}

void put_whole_trust(table_view& view, proto::TrustRow x) {
  proto::TrustRow tokens;
  tokens.mutable_tokens()->Swap(x.mutable_tokens());
  put_trust(view, x);
  if (tokens.tokens().empty())
    view.erase(table::credential, revoked_tokens_key);
  else
    put_message(view, table::credential, revoked_tokens_key, tokens);
}

std::optional<proto::CredentialRow> get_credential(const table_view& view,
                                                   std::string_view name) {
  return get_message<proto::CredentialRow>(view, table::credential, name);
}

std::vector<proto::CredentialRow> get_credentials(const table_view& view) {
  auto trust = get_trust(view);
  std::vector<proto::CredentialRow> out;
  for_each_row(view, table::credential, "", [&](auto key, auto) {
    if (auto x = key.starts_with(trust_key) ? std::nullopt
                                            : get_credential(view, key)) {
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

bool is_revoked_person(const table_view& view, const std::string& name) {
  auto person = get_person(view, name);
  if (name.empty() || person.is_member()
      || (!person.name().empty() && !person.is_revoked()))
    return person.is_revoked();
  auto credential = get_credential(view, name);
  return credential && !get_token(view, name)
         && is_revoked(get_trust(view), credential->holder());
}

bool is_locked_out(const table_view& view, const std::string& name) {
  return !is_local_name(name) && is_revoked_person(view, name);
}

std::vector<proto::DefinitionRow> get_triggers_of(const table_view& view,
                                                  const std::string& owner) {
  std::vector<proto::DefinitionRow> out;
  for_each_definition_behind(view, "", [&](auto& row) {
    if (row.owner() == owner && (row.has_trigger() || row.flow().has_trigger()))
      out.push_back(row);
    return true;
  });
  return out;
}

} // namespace coppice
