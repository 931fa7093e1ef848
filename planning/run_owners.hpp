// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Whose rights a run has. Code never has more rights than its author: a flow or
// trigger that a member applied last runs as that member, whoever starts it.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "storage/tables/table_view.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Who has applied a flow or trigger last.
struct definition_author {
  std::string definition;
  std::string owner;
  bool is_member = false;
};

using author_list = std::vector<definition_author>;

/// Sets `is_by_member`.
void mark_author(const table_view& view, proto::DefinitionRow& x);

/// @pre *x* has passed `mark_author`.
definition_author author_of(const proto::DefinitionRow& x);

/// @copydoc author_of
author_list authors_of(const definition_list& xs);

/// Returns the authors of the stored flows that a trigger starts.
author_list authors_of(const table_view& view, const proto::Trigger& x);

/// Returns the authors of the flows in the run that *asked* starts, with that
/// of its own flow first. The caller is the author of a flow that is not
/// stored.
/// @pre *known* has the stored flows in *run*.
author_list authors_in_run(const proto::Request& asked,
                           const proto::FlowRun& run,
                           const proto::FlowsReply& known);

/// Checks that a definition or run of *owner* contains no code of a member
/// other than *owner*.
/// @param runs_unasked It runs under the separate uid of *owner*, who has not
///                     started it. Then it may contain nobody else's code.
/// @returns `invalid_argument`
result<> check_flow_owners(const std::string& owner, const author_list& flows,
                           bool runs_unasked = false);

/// Returns the request that submits a run which the author of *asked* starts by
/// hand.
/// @param started The flow or trigger that the request names.
/// @param flows The flows in *run*.
result<proto::Request>
submit_by_hand(const proto::Request& asked, const definition_author& started,
               const author_list& flows, proto::TaskSpec run);

/// Checks that only its author and admins choose the parameters, tables and
/// inputs of a member's flow. Others get the defaults, or the values from a
/// trigger of the author.
/// @returns `forbidden`
result<> check_parameter_rights(const table_view& view,
                                const proto::Request& asked,
                                const definition_author& started,
                                const proto::FlowRun& run);

} // namespace coppice
