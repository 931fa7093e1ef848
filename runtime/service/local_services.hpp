// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/os/lease_end.hpp"
#include "runtime/service/answer_meter.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Identifies an instance of a service.
struct service_instance {
  std::string service;
  uint32_t instance = 0;

  friend auto operator<=>(const service_instance&, const service_instance&)
    = default;
};

/// Why a request to a service was not handled by its receiver. Unless it is
/// `unknown`, the request has had no effect.
enum class service_refusal : uint8_t {
  /// The instance is not at this place in this epoch.
  not_here,
  /// The instance is here, but takes no requests at the moment.
  not_ready,
  /// The request may have had an effect: repeating it with the same id tells.
  unknown,
};

/// Outcome of a request to a native service.
struct service_result {
  /// Set unless the request was refused.
  std::optional<proto::ServiceAnswer> answer;
  service_refusal refused = service_refusal::not_here;
};

/// Called once, from any thread.
using service_answer_handler = std::function<void(service_result)>;

/// Passes a request to a native service. Any thread may call; never blocks.
using service_handler
  = std::function<void(proto::ServiceCall, service_answer_handler)>;

/// An instance that runs on this node.
struct local_service {
  /// Epoch of its place; requests with another epoch are not for it.
  uint64_t epoch = 0;
  /// Set for a native service.
  service_handler handle{};
  /// Port on 127.0.0.1 where its process listens; 0 if it is native.
  uint16_t port = 0;
  /// Its process, which leads a process group; 0 if it is native.
  int32_t pid = 0;
  /// See ServiceSpec.
  uint64_t memory_limit = 0;
  std::string health_path{};
  int64_t health_interval_ms = 1'000;
  int64_t request_timeout_ms = 30'000;
  /// Number of requests that its process is handling. Whoever forwards them
  /// counts, so that the process is not stopped in the middle of one.
  std::shared_ptr<std::atomic<uint32_t>> in_flight
    = std::make_shared<std::atomic<uint32_t>>(0);
  /// Answer times of requests that its process handled alone, recorded by
  /// whoever forwards them.
  std::shared_ptr<answer_meter> answers = std::make_shared<answer_meter>();
  /// Set if it is exclusive.
  lease_end_ptr lease{};

  /// Returns whether it may get requests: an exclusive instance may be
  /// elsewhere once its lease has ended.
  bool may_serve() const {
    return !lease || !lease->is_over();
  }
};

/// The instances on this node. SERVICE_HOST updates them; whoever takes
/// requests from other nodes, or checks the health of processes, reads them.
/// Thread-safe.
class local_services {
public:
  // -- modifiers --------------------------------------------------------------

  void put(const service_instance& who, local_service x) {
    std::lock_guard guard{mutex_};
    all_[who] = {std::move(x), not_looked_at};
  }

  /// Removes an instance, unless another epoch has taken its place.
  void erase(const service_instance& who, uint64_t epoch) {
    std::lock_guard guard{mutex_};
    auto found = all_.find(who);
    if (found != all_.end() && found->second.what.epoch == epoch)
      all_.erase(found);
  }

  /// Records why a process is unhealthy; an empty text means that it is
  /// healthy. Does nothing if the instance is not known in that epoch.
  void set_trouble(const service_instance& who, uint64_t epoch, std::string x) {
    std::lock_guard guard{mutex_};
    auto found = all_.find(who);
    if (found != all_.end() && found->second.what.epoch == epoch)
      found->second.trouble = std::move(x);
  }

  // -- properties -------------------------------------------------------------

  std::optional<local_service> find(const service_instance& who) const {
    std::lock_guard guard{mutex_};
    auto found = all_.find(who);
    if (found == all_.end())
      return std::nullopt;
    return found->second.what;
  }

  /// Returns why a process was unhealthy at the last check; empty if it was
  /// healthy.
  std::string trouble_of(const service_instance& who, uint64_t epoch) const {
    std::lock_guard guard{mutex_};
    auto found = all_.find(who);
    return found != all_.end() && found->second.what.epoch == epoch
             ? found->second.trouble
             : not_looked_at;
  }

  /// Returns all instances, for the health checks of processes.
  std::vector<std::pair<service_instance, local_service>> all() const {
    std::lock_guard guard{mutex_};
    std::vector<std::pair<service_instance, local_service>> result;
    for (auto& [who, x] : all_)
      result.emplace_back(who, x.what);
    return result;
  }

private:
  static constexpr auto not_looked_at = "its health has not been checked yet";

  struct entry {
    local_service what;
    std::string trouble;
  };

  mutable std::mutex mutex_;

  std::map<service_instance, entry> all_;
};

} // namespace coppice
