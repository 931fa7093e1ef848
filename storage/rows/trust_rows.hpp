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

/// Returns all of them by name, with `is_revoked`.
std::vector<proto::CredentialRow> get_credentials(const table_view& view);

void put_credential(table_view& view, const proto::CredentialRow& x);

} // namespace coppice
