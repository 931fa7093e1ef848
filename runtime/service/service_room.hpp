// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/slot_pool.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace coppice {

/// The slots, memory and GPUs of one instance, for as long as this lives.
class service_room {
public:
  service_room(std::shared_ptr<slot_pool> pool, const resources& size)
    : pool_(std::move(pool)),
      size_(size),
      booked_(pool_->set_aside(size)) {}

  /// For an instance that already runs.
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

  /// Returns whether the instance may start. Until then, call it again.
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
