// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/local_services.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace coppice::forward {

/// Tracks one in-flight request to a process on this node. While this object
/// exists, stopping the process waits for it, up to a timeout.
class process_visit {
public:
  /// @returns `nullopt` unless the instance is a process on this node, has this
  ///          epoch, and may serve requests.
  static std::optional<process_visit>
  begin(const local_services& all, const service_instance& who, uint64_t epoch);

  process_visit(process_visit&&) = default;

  process_visit& operator=(process_visit&& x) noexcept {
    std::swap(state_, x.state_);
    return *this;
  }

  ~process_visit();

  /// Records that the response has begun. The latency is sampled only if the
  /// process seems to have had no other request, since concurrent requests slow
  /// each other down.
  void answered(unsigned status);

  /// Records that the process has read part of an upload or sent part of a
  /// download, so it is not hung. Not for WebSockets and event streams, whose
  /// thread may keep running while the others hang.
  void made_progress();

  /// Records whether the next part of an upload is missing. A timeout is then
  /// the client's fault.
  void set_awaits_client(bool x) noexcept {
    state_.awaits_client = x;
  }

  /// Returns whether a WebSocket or an event stream must end, because the
  /// process is leaving.
  bool must_end_stream() const noexcept {
    return *state_.ends_streams;
  }

  /// Returns whether the process was stopped in the middle of this request.
  bool is_cut() const noexcept {
    return state_.answers->is_cut();
  }

  /// Returns the port of the process on 127.0.0.1.
  uint16_t port() const noexcept {
    return state_.port;
  }

private:
  using clock = std::chrono::steady_clock;

  explicit process_visit(const local_service& what);

  struct state {
    std::shared_ptr<std::atomic<uint32_t>> in_flight;
    std::shared_ptr<answer_meter> answers;
    std::shared_ptr<const std::atomic<bool>> ends_streams;
    uint16_t port = 0;
    std::chrono::milliseconds timeout{0};
    /// When the request began, or its upload last made progress.
    clock::time_point since{};
    /// Whether the process had no other request when this one began.
    bool is_alone = false;
    bool is_answered = false;
    bool awaits_client = false;
  };

  state state_;
};

} // namespace coppice::forward
