// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/batch.hpp"
#include "storage/tables/table_view.hpp"

#include <string>

namespace coppice {

/// Returns the first page of the runs of a product whose idempotency keys are
/// in a range, including those that have left the history.
/// @param limit Counts the bytes that are read.
proto::KeyedRuns
list_keyed_runs(const table_view& view, const std::string& product,
                const proto::KeyRange& keys, batch_limit limit = {});

} // namespace coppice
