// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"

#include <cstdint>
#include <string>

namespace coppice {

/// How far a change of a service is.
struct deploy_progress {
  enum class state_type : uint8_t { under_way, done, failed };

  state_type state = state_type::under_way;
  /// A clause for users.
  std::string text;
  /// Whether an instance is unhealthy, and no deploy will end because of that.
  /// The change has failed if this lasts.
  bool is_unwell = false;
};

/// Compares a service with how a change has left it.
/// @param changed The row that the change was answered with.
/// @param now Its current row; null if it is gone.
deploy_progress progress_of(const proto::ServiceRow& changed,
                            const proto::ServiceRow* now);

} // namespace coppice
