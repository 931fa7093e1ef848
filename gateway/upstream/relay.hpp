// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "gateway/upstream/process_visit.hpp"
#include "gateway/upstream/upstream.hpp"
#include "gateway/upstream/websocket_frames.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace coppice::forward {

/// Why a relay has ended.
enum class relay_end : uint8_t {
  /// The service has completed its answer.
  complete,
  /// The client is gone, or its upload was refused, or its answer was cut.
  gone,
  /// `wind_down` has ended a stream.
  wound_down,
};

/// Moves parts between a client and a delivery, one at a time in each
/// direction: an upload, an answer in parts, a WebSocket. Its owner listens to
/// the delivery, passes on what it hears, and calls `detach` if that fails.
/// Runs on the thread of a server.
class relay : public std::enable_shared_from_this<relay> {
public:
  using time = std::chrono::steady_clock::time_point;

  /// Time for a WebSocket to finish its frame, and its ends to say goodbye.
  static constexpr std::chrono::milliseconds closing_time{1'000};

  /// Interval for `tick`.
  static constexpr std::chrono::milliseconds tick_pause{100};

  /// @param visit Null unless the delivery goes to a process; must outlast it.
  /// @param done Called once at the end, unless it is detached. The delivery is
  ///             over by then.
  relay(http::exchange_ptr client, upstream_ptr link, process_visit* visit,
        std::function<void(relay_end)> done);

  // -- modifiers: see `delivery_listener` -------------------------------------

  void on_room();

  /// Begins an answer that is not whole.
  void on_answer(delivered x);

  void on_part(std::string part, bool last);

  // -- modifiers --------------------------------------------------------------

  /// Ends a WebSocket or an event stream so that its client reconnects. That
  /// happens by itself when the process leaves or the server stops.
  void wind_down(time now);

  /// Call this regularly for a stream.
  void tick(time now);

  /// Lets go of client and delivery.
  void detach();

  // -- properties -------------------------------------------------------------

  /// Returns whether the answer is a WebSocket or an event stream.
  bool is_stream() const noexcept {
    return is_stream_;
  }

private:
  enum class stage : uint8_t {
    open,
    /// The close frame follows the current frame.
    finishing_frame,
    /// The client has a close frame, and gets nothing more.
    closing,
  };

  void on_input(http::input x);

  /// Cuts *part* to what the client of a WebSocket still gets.
  void trim_frames(std::string& part);

  void pass_on(std::string part);

  void end(relay_end why, std::string last_part = {});

  http::exchange_ptr client_;
  upstream_ptr link_;
  process_visit* visit_;
  std::function<void(relay_end)> done_;
  bool is_stream_ = false;
  /// See `delivered`.
  bool ends_with_link_ = false;
  /// Whether a part has come from the client.
  bool has_input_ = false;
  /// Set for a WebSocket: follows what the service sends.
  std::optional<websocket_frames> frames_;
  stage stage_ = stage::open;
  /// When a WebSocket that is not open is cut off.
  time closes_at_{};
};

} // namespace coppice::forward
