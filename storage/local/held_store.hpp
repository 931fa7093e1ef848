// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/held.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace coppice {

/// A request as stored on disk.
struct held_request {
  uint64_t number = 0;
  /// The request is marked as being delivered.
  bool delivered = false;
  proto::HeldRequest request;
};

/// Changes to the request with one number, applied in this order.
struct held_change {
  uint64_t number = 0;
  /// Erases the request and its delivery mark.
  bool erase = false;
  std::optional<proto::HeldRequest> save;
  /// Sets or clears the mark that the request is being delivered.
  std::optional<bool> delivered;
};

/// Everything found on disk at startup.
struct held_rows {
  /// Ordered by number.
  std::vector<held_request> requests;
  /// Number of unreadable rows set aside, including at earlier starts.
  size_t damaged = 0;
  /// Highest number of any row, damaged ones included; 0 if there is none.
  uint64_t last_number = 0;
};

/// Requests to services that a gateway keeps on disk. For use by one thread.
class held_store {
public:
  virtual ~held_store() = default;

  /// Applies all changes or none. Durable on return.
  /// @returns `storage_failure` if the disk fails.
  virtual result<> write(const std::vector<held_change>& xs) = 0;
};

} // namespace coppice
