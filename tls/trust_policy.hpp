// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/access/trust_concerns.hpp"
#include "tls/credential.hpp"

#include <string>
#include <vector>

// How the leader of the cluster group decides on revocations and CA
// replacements. No I/O.

namespace coppice::tls {

/// The leader's credential and the trust tables, as input for those decisions.
struct trust_view {
  /// The leader's credential; null if it has none.
  const credential* own = nullptr;
  proto::TrustRow trust;
  credential_rows rows;
  /// Names of the managers.
  std::vector<std::string> managers;
  int64_t now = 0;
};

/// Marks the rows that the leader refuses although the table does not say so:
/// those of a former CA, and revocations that a restore has lost.
/// @pre `view.own` is not null.
void mark_distrusted(trust_view& view, const proto::TrustRow& remembered);

struct trust_change {
  proto::TrustCommand command;
  /// See `proto::TrustReply`.
  std::string warning;
};

/// @returns The refusal if *x* would do harm, or has nothing to do.
result<trust_change> plan_change(const trust_view& view,
                                 const proto::TrustRequest& x);

proto::CredentialsReply list_credentials(const trust_view& view,
                                         const proto::CredentialsRequest& x);

} // namespace coppice::tls
