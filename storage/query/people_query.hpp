// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Queries to the cluster group about members and Unix accounts.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <map>
#include <string>
#include <vector>

namespace coppice {

/// Checks that each node requires TLS. Otherwise anybody can claim any name.
/// @returns `conflict` if a node accepts connections without TLS.
result<> check_only_tls(const table_view& view);

/// Checks that no name becomes a member, or stops being one, while a credential
/// or token has it. An invitation would otherwise change that person's rights.
/// @returns `conflict` if the name is in use.
result<> check_name_is_free(const table_view& view,
                            const proto::PersonCommand& x);

/// Returns the data of the event that records the invitation of a client.
std::string invitation_data(const proto::Identity& x);

/// What decides whether tokens, credentials and invitations have expired.
struct expiry_terms {
  int64_t now_ms = 0;
  std::chrono::milliseconds invitation_life;
};

/// Sets `roles` and `states`.
/// @pre *out* has the `people`.
void add_roles(const table_view& view, const expiry_terms& terms,
               proto::PeopleReply& out);

/// Returns whether a healthy worker can run the tasks of members.
bool has_member_workers(const table_view& view);

/// Adds warnings about nodes that break the isolation of members.
void add_member_concerns(const table_view& view, proto::CredentialsReply& out);

/// Returns the requests that follow the revocation of *owner*. They make the
/// trigger scheduler and the nodes notice the paused triggers, and stop the
/// services of a member.
std::vector<proto::Request> requests_to_stop(const table_view& view,
                                             const std::string& owner);

/// Returns the role for an attempt's token, which the worker has confirmed.
/// @returns `forbidden` if the task's owner is revoked.
result<proto::TokenRole> role_of_attempt(const table_view& view,
                                         const proto::CheckTokenReply& x);

/// Warns of tasks that cannot start because the tasks that wait for them fill
/// the cap of their product.
/// @param parent_slots See `CountsReply`.
void warn_of_waiting_parents(const table_view& view,
                             const std::map<uint32_t, uint32_t>& parent_slots,
                             proto::CountsReply& out);

} // namespace coppice
