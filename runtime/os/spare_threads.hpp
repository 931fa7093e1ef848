// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>

namespace coppice {

/// Like `run_in_own_thread`, but reuses a thread that finished its work in the
/// last 100 ms.
bool run_in_spare_thread(std::function<void()> f);

} // namespace coppice
