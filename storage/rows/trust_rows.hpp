// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "storage/tables/table_view.hpp"

#include <optional>
#include <string_view>
#include <vector>

// The table "credential" of the cluster group.

namespace coppice {

proto::TrustRow get_trust(const table_view& view);

void put_trust(table_view& view, const proto::TrustRow& x);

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

} // namespace coppice
