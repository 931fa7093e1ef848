// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/slot_pool.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace coppice {

/// Reserves the slots, memory and GPUs of one service instance for the lifetime
/// of this object.
class service_room {
public:
  service_room(std::shared_ptr<slot_pool> pool, const resources& size)
    : pool_(std::move(pool)),
      size_(size),
      booked_(pool_->set_aside(size)) {}

  /// Takes over the booking of an instance that is already running.
  service_room(std::shared_ptr<slot_pool> pool, const booking& x)
    : pool_(std::move(pool)),
      booked_(x) {
    pool_->keep_aside(x);
  }

  service_room(const service_room&) = delete;

  service_room& operator=(const service_room&) = delete;

  ~service_room() {
    if (booked_)
      pool_->put_back(*booked_);
  }

  /// Returns whether the resources are reserved and no task still uses them.
  /// Call it repeatedly until it returns true; then the instance may start.
  bool claim() {
    if (!booked_)
      booked_ = pool_->set_aside(size_);
    return booked_ && pool_->is_vacated(*booked_);
  }

  std::vector<std::string> devices() const {
    return booked_.value_or(booking{}).devices;
  }

private:
  std::shared_ptr<slot_pool> pool_;
  resources size_;
  std::optional<booking> booked_;
};

} // namespace coppice
