// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <optional>

namespace coppice {

/// Lists the ranks of the latest attempt of a gang in *out*.
void add_ranks(const table_view& view, const task_id& id,
               const proto::TaskRow& row, proto::Gang& out);

/// Returns the cause of an attempt of a gang from the rank that decided it.
std::optional<proto::Cause>
cause_in_gang(const table_view& view, const task_id& id,
              const proto::TaskRow& row, const proto::Attempt& x);

} // namespace coppice
