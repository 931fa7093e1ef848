// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Walks in steps over the keys that schedules gave to runs, and finds old ones
/// whose runs are gone. Keys contain their day and are ordered by it, so a
/// single lookup skips all recent keys of a trigger.
class firing_walk {
public:
  struct step {
    std::vector<proto::ForgottenKey> due;
    /// The walk is complete; the next step starts over.
    bool finished = false;
  };

  /// Continues where the last step ended.
  /// @param before Keys from earlier days are due; Unix time in seconds.
  step next(const table_view& view, int64_t before);

  /// Makes the next step start over.
  void restart() {
    product_ = 0;
    key_.clear();
  }

private:
  void pass(uint32_t product, std::string key) {
    product_ = product;
    key_ = std::move(key);
  }

  /// Position at which the next step begins.
  uint32_t product_ = 0;

  std::string key_;
};

} // namespace coppice
