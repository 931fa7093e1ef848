// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Says what the retry of one task would run again, and what would be lost. The
/// version in the result changes with that, and with the state of the task.
result<proto::RetryReply::Item> preview_retry(const table_view& view,
                                              const proto::RetryRequest& x);

} // namespace coppice
