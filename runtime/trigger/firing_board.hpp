// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/local_services.hpp"
#include "runtime/trigger/firing_place.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// State of a node that starts triggers by itself. Thread-safe.
class firing_board {
public:
  firing_board(std::string node, std::vector<std::string> labels,
               std::shared_ptr<const local_services> services)
    : services_(std::move(services)) {
    here_.is_ready = false;
    here_.node = std::move(node);
    here_.labels = std::move(labels);
  }

  void set_workers(std::vector<known_worker> xs) {
    std::lock_guard guard{mutex_};
    here_.workers = std::move(xs);
  }

  void set_ready() {
    std::lock_guard guard{mutex_};
    here_.is_ready = true;
  }

  void set_format(uint32_t x) {
    format_ = x;
  }

  /// Returns the format of the real cluster; 0 if it has not told it.
  uint32_t format() const {
    return format_;
  }

  firing_place look() const {
    std::unique_lock guard{mutex_};
    auto out = here_;
    guard.unlock();
    for (auto& [who, x] : services_->all())
      if (who.instance == 0 && x.may_serve())
        out.services.insert(who.service);
    return out;
  }

private:
  mutable std::mutex mutex_;

  firing_place here_;

  std::atomic<uint32_t> format_ = 0;

  std::shared_ptr<const local_services> services_;
};

} // namespace coppice
