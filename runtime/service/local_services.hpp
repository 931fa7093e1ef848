// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/os/lease_end.hpp"
#include "runtime/service/answer_meter.hpp"

#include <atomic>
#include <chrono>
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

/// Identifies one start of an instance. With overlap, a node may have two.
struct instance_key {
  service_instance who;
  uint64_t epoch = 0;

  friend auto operator<=>(const instance_key&, const instance_key&) = default;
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
  /// Port on 127.0.0.1 where its process listens; 0 if it has none.
  uint16_t port = 0;
  /// Its process, which leads a session; 0 if it is native.
  int32_t pid = 0;
  /// Id of its command in the launcher.
  uint64_t launch = 0;
  /// See ServiceSpec.
  uint64_t memory_limit = 0;
  std::string health_path{};
  std::string health_host = "localhost";
  int64_t health_interval_ms = 1'000;
  int64_t request_timeout_ms = 30'000;
  int64_t hang_timeout_ms = 0;
  std::vector<proto::ServiceGauge> gauges{};
  /// Number of requests that its process is handling. Whoever forwards them
  /// counts, so that the process is not stopped in the middle of one.
  std::shared_ptr<std::atomic<uint32_t>> in_flight
    = std::make_shared<std::atomic<uint32_t>>(0);
  /// Answer times of requests that its process handled alone, recorded by
  /// whoever forwards them.
  std::shared_ptr<answer_meter> answers = std::make_shared<answer_meter>();
  /// Set once it has been leaving for `drain`: whoever forwards its WebSockets
  /// and event streams must end them.
  std::shared_ptr<std::atomic<bool>> ends_streams
    = std::make_shared<std::atomic<bool>>(false);
  /// Set if it is exclusive.
  lease_end_ptr lease{};
  /// See ServiceSpec.
  bool may_grow = false;

  /// Returns whether it may get requests: an exclusive instance may be
  /// elsewhere once its lease has ended.
  bool may_serve() const {
    return !lease || !lease->is_over();
  }
};

/// What checks have found out about a process.
struct process_findings {
  /// Why it was unhealthy at the last check; empty if it was healthy.
  std::string trouble = "its health has not been checked yet";
  /// How long it has left all questions unanswered.
  std::chrono::milliseconds silence{0};
  /// Its memory when it became ready; 0 if it has not.
  uint64_t initial_memory = 0;
  struct gauge_values {
    double first = 0;
    double last = 0;
  };
  /// By name.
  std::map<std::string, gauge_values> gauges{};
  /// Why a gauge has had no value for a while; empty if all have one.
  std::string gauge_trouble{};
};

/// The instances on this node. SERVICE_HOST updates them; whoever takes
/// requests from other nodes, or checks the health of processes, reads them.
/// Thread-safe.
class local_services {
public:
  // -- modifiers --------------------------------------------------------------

  void put(const service_instance& who, local_service x) {
    std::lock_guard guard{mutex_};
    instance_key key{who, x.epoch};
    all_[key] = {std::move(x), {}};
    if (on_put_)
      on_put_();
  }

  /// Sets what each `put` calls. That must not use this object.
  void on_put(std::function<void()> f) {
    std::lock_guard guard{mutex_};
    on_put_ = std::move(f);
  }

  void erase(const service_instance& who, uint64_t epoch) {
    std::lock_guard guard{mutex_};
    all_.erase({who, epoch});
  }

  /// Lets *change* update the findings of a process, if it is here.
  void record(const instance_key& key,
              const std::function<void(process_findings&)>& change) {
    std::lock_guard guard{mutex_};
    if (auto found = all_.find(key); found != all_.end())
      change(found->second.findings);
  }

  // -- properties -------------------------------------------------------------

  /// @param epoch Absent: any.
  std::optional<local_service> find(const service_instance& who,
                                    std::optional<uint64_t> epoch = {}) const {
    std::lock_guard guard{mutex_};
    auto found = all_.lower_bound({who, epoch.value_or(0)});
    if (found == all_.end() || found->first.who != who
        || (epoch && found->first.epoch != *epoch))
      return std::nullopt;
    return found->second.what;
  }

  bool empty() const {
    std::lock_guard guard{mutex_};
    return all_.empty();
  }

  bool has(const instance_key& key) const {
    std::lock_guard guard{mutex_};
    return all_.contains(key);
  }

  process_findings findings_of(const instance_key& key) const {
    std::lock_guard guard{mutex_};
    auto found = all_.find(key);
    return found == all_.end() ? process_findings{} : found->second.findings;
  }

  /// Returns all instances, for the health checks of processes.
  std::vector<std::pair<service_instance, local_service>> all() const {
    std::lock_guard guard{mutex_};
    std::vector<std::pair<service_instance, local_service>> result;
    for (auto& [key, x] : all_)
      result.emplace_back(key.who, x.what);
    return result;
  }

private:
  struct entry {
    local_service what;
    process_findings findings;
  };

  mutable std::mutex mutex_;

  std::map<instance_key, entry> all_;

  std::function<void()> on_put_;
};

} // namespace coppice
