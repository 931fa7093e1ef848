// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"

#include <cstdint>
#include <string>

namespace coppice {

/// The progress of a deploy, stop or removal of a service.
struct deploy_progress {
  enum class state_type : uint8_t { under_way, done, failed };

  state_type state = state_type::under_way;
  /// Describes the state to users, as part of a sentence.
  std::string text;
  /// Whether an instance is unhealthy, with no good revision to roll back to.
  /// The change has failed if this lasts.
  bool has_unhealthy_instance = false;
};

/// Returns the progress of a change to a service.
/// @param changed The service's row in the reply to the change.
/// @param now The service's current row; null if it no longer exists.
deploy_progress progress_of(const proto::ServiceRow& changed,
                            const proto::ServiceRow* now);

} // namespace coppice
