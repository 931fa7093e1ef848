// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/tls.pb.h"
#include "storage/tables/table_view.hpp"

#include <optional>
#include <string_view>
#include <vector>

// The table "credential" of the cluster group.

namespace coppice {

/// Returns the row without its revoked tokens, which may be many.
proto::TrustRow get_trust(const table_view& view);

void put_trust(table_view& view, const proto::TrustRow& x);

/// Returns the row with its revoked tokens.
proto::TrustRow get_whole_trust(const table_view& view);

void put_whole_trust(table_view& view, proto::TrustRow x);

std::optional<proto::CredentialRow> get_credential(const table_view& view,
                                                   std::string_view name);

/// Returns all credentials ordered by name, with `is_revoked` filled in.
std::vector<proto::CredentialRow> get_credentials(const table_view& view);

void put_credential(table_view& view, const proto::CredentialRow& x);

/// Returns an empty row, without a name, if there is none.
proto::PersonRow get_person(const table_view& view, std::string_view name);

/// Returns all rows, ordered by name.
std::vector<proto::PersonRow> get_people(const table_view& view);

void put_person(table_view& view, const proto::PersonRow& x);

/// Returns whether there is a member who is not revoked.
bool has_members(const table_view& view);

/// Returns whether a name is revoked, and has had no invitation or token since.
bool is_revoked_person(const table_view& view, const std::string& name);

/// Like `is_revoked_person`, but false for local names such as root, which get
/// in without a credential.
bool is_locked_out(const table_view& view, const std::string& name);

/// Returns the triggers of *owner*, including flows that have one.
std::vector<proto::DefinitionRow> get_triggers_of(const table_view& view,
                                                  const std::string& owner);

} // namespace coppice
