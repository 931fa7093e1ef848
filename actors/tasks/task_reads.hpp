// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/query/task_query.hpp"
#include "storage/tables/formats.hpp"
#include "storage/tables/tables.hpp"

#include <functional>
#include <string>
#include <vector>

// What clients read about tasks, from a leader or any manager with tables.

namespace coppice {

/// Parses the ids of a request.
/// @returns `invalid_argument` if one of them is not a task id.
result<std::vector<task_id>>
parse_ids(const google::protobuf::RepeatedPtrField<std::string>& texts);

/// Fills a reply from the tables.
using reply_writer = std::function<result<>(const table_view&, proto::Reply&)>;

/// Returns the reply that *f* writes, or its error.
proto::Reply read_tables(const tables& from, const reply_writer& f);

/// Lists tasks.
/// @param amend Adds what is not in the tables.
proto::Reply list_reply(const tables& from, const proto::ListRequest& x,
                        const task_amendment& amend);

/// Shows tasks by their ids.
/// @param amend Adds what is not in the tables.
/// @param keep The option `history.keep`; 0 if it is not known.
proto::Reply get_reply(const tables& from, const proto::GetRequest& x,
                       const task_amendment& amend,
                       const history_limits* history = nullptr);

} // namespace coppice
