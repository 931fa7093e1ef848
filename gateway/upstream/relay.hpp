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

/// Streams data between a client and a delivery, one part at a time in each
/// direction: an upload, a streamed response or a WebSocket. The owner forwards
/// the delivery's events to the relay, and calls `detach` if the delivery
/// fails. Runs on a server's thread.
class relay : public std::enable_shared_from_this<relay> {
public:
  using time = std::chrono::steady_clock::time_point;

  /// Time for a WebSocket to finish its current frame and exchange close
  /// frames.
  static constexpr std::chrono::milliseconds closing_time{1'000};

  /// Interval for `tick`.
  static constexpr std::chrono::milliseconds tick_pause{100};

  /// @param visit Null unless the delivery goes to a process; must outlast it.
  /// @param done Called once at the end, unless it is detached. The delivery is
  ///             over by then.
  relay(http::exchange_ptr client, upstream_ptr link, process_visit* visit,
        std::function<void(relay_end)> done);

  // -- modifiers: see `delivery_listener` -------------------------------------

  /// Reads the next part from the client, since the delivery can take it.
  void on_room();

  /// Starts a streamed response.
  void on_answer(delivered x);

  void on_part(std::string part, bool last);

  // -- modifiers --------------------------------------------------------------

  /// Ends a WebSocket or an event stream so that its client reconnects. That
  /// happens by itself when the process leaves or the server stops.
  void wind_down(time now);

  /// Call this regularly for a stream.
  void tick(time now);

  /// Releases the client and the delivery without calling *done*.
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
    /// The client has been sent a close frame, and gets no more data.
    closing,
  };

  void on_input(http::input x);

  /// Cuts *part* to what the client of a WebSocket still gets.
  void trim_frames(std::string& part);

  void send_to_client(std::string part);

  void end(relay_end why, std::string last_part = {});

  http::exchange_ptr client_;
  upstream_ptr link_;
  process_visit* visit_;
  std::function<void(relay_end)> done_;
  bool is_stream_ = false;
  /// Whether closing the connection marks the end of the response; see
  /// `delivered`.
  bool ends_with_link_ = false;
  /// Whether a part has come from the client.
  bool has_input_ = false;
  /// Set for a WebSocket: follows what the service sends.
  std::optional<websocket_frames> frames_;
  stage stage_ = stage::open;
  /// When a closing WebSocket is disconnected by force.
  time closes_at_{};
};

} // namespace coppice::forward
