// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Plans a run as its leader would, as far as that is possible without running
/// anything. Assumes that all jobs succeed. Blocks.
/// @param owner See `FindWorkRequest`.
result<std::vector<proto::JobForecast>> forecast_run(const file_access& how,
                                                     proto::TaskSpec run,
                                                     const std::string& owner);

} // namespace coppice
