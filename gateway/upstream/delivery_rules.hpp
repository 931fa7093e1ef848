// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

// May a request be delivered again? Pure. docs/reference/gateways.md has the
// rule for users.

namespace coppice::forward {

/// How far an unsuccessful delivery got.
enum class delivery_end : uint8_t {
  /// There was no connection.
  not_connected,
  /// Nothing of it was sent.
  nothing_sent,
  /// The node said that it is not for it, or not now. It was not handled.
  refused,
  /// The node does not know whether it had an effect.
  unknown,
  /// It was sent, but the connection broke before an answer began.
  lost,
  /// It was sent, but there was no answer in time.
  late,
  /// The answer was not HTTP.
  malformed,
  /// The answer had begun.
  answering,
};

/// What the decision is based on.
struct delivery_facts {
  bool is_native = false;
  /// Whether its spec says so.
  bool idempotent = false;
  std::string_view method;
  /// Whether the client gave its own id, and so knows what that means.
  bool has_client_id = false;
  delivery_end end = delivery_end::not_connected;
  /// How often it was sent without an answer, including this time.
  uint32_t times_sent = 0;
  /// Whether a part of its body was streamed, and so is gone.
  bool is_spent = false;
};

/// How often a request is sent at most, since it may be what kills the process.
inline constexpr uint32_t most_times_sent = 3;

enum class next_step : uint8_t {
  again,
  /// Answer 502.
  bad_gateway,
  /// Answer 504.
  too_late,
  /// Cut off the answer that has begun.
  cut,
};

/// Returns whether *method* asks for no change.
bool is_safe(std::string_view method);

/// Returns whether the service may have received the request and acted on it.
bool may_have_effect(delivery_end x);

/// Returns whether a request may be delivered again even if it had an effect.
/// How often it may be sent is a separate limit.
bool may_be_repeated(const delivery_facts& x);

/// Returns whether a place is to blame for an answer that ended too early. A
/// long silence is cut off by whoever runs out of patience first, here or on
/// the node of the place.
/// @param silence Time since the last part of the answer.
bool is_broken_off(std::chrono::steady_clock::duration silence,
                   std::chrono::milliseconds patience);

/// Decides what to do after an unsuccessful delivery.
next_step after_failure(const delivery_facts& x);

} // namespace coppice::forward
