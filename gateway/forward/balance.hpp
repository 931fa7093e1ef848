// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/upstream/route_table.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace coppice::forward {

/// What a delivery says about its place.
enum class place_verdict : uint8_t {
  /// It answered to the end.
  fine,
  /// It could not be reached, or broke off, perhaps in the middle of an answer.
  failed,
  /// It said that it accepts no requests right now.
  refused,
  /// No verdict: the client went away, or the connection was an old one.
  nothing,
};

/// Chooses among the places of one service. Pure: time is an argument.
///
/// A place that failed rests for a moment, so that a refused request does not
/// come back at once. After three failures in a row it is out for a second,
/// doubled up to half a minute while it keeps failing, if there are others.
class balance {
public:
  // -- member types -----------------------------------------------------------

  using time = std::chrono::steady_clock::time_point;

  /// Number of failures in a row that take a place out.
  static constexpr uint32_t most_failures = 3;

  /// Failures that are further apart are not in a row: a place whose answers
  /// never end, such as events, is never judged to be fine.
  static constexpr std::chrono::milliseconds most_apart{60'000};

  static constexpr std::chrono::milliseconds first_rest{25};
  static constexpr std::chrono::milliseconds last_rest{400};
  static constexpr std::chrono::milliseconds first_out{1'000};
  static constexpr std::chrono::milliseconds last_out{30'000};

  // -- modifiers --------------------------------------------------------------

  /// Updates the places. Known ones keep their state, except in a new epoch.
  /// @param most_open Maximum number of pending requests of one place.
  void update(const std::vector<route_place>& places,
              size_t most_open = default_max_pending);

  /// Chooses the place with the fewest open deliveries, in turn among equals,
  /// and counts one more for it until `give_back`.
  /// @returns `nullopt` if no place may be asked now.
  std::optional<route_place> pick(time now);

  /// Like `pick`, for a client that stays with one instance. It waits while
  /// that is only busy, and gets another one if it is not ready, refuses or is
  /// out. Of two places of an instance, the older one serves as long as it
  /// does.
  /// @param instance Absent for a new client.
  std::optional<route_place> pick_sticky(time now,
                                         std::optional<uint32_t> instance);

  /// Records that the place begins to answer, or will not: once for each
  /// `pick`. Unknown places are ignored, here and below.
  void give_back(const route_place& x);

  /// Records how a delivery ended. That may be long after `give_back`, since
  /// the start of an answer says nothing yet.
  void judge(const route_place& x, place_verdict verdict, time now);

  // -- properties -------------------------------------------------------------

  /// Returns whether *x* is one of the places, ready or not.
  bool has(const route_place& x) const;

  /// Returns whether any place is ready, even if it rests.
  bool has_ready() const;

private:
  struct entry {
    route_place place;
    size_t open = 0;
    uint32_t failures = 0;
    /// How often it was out since its last complete answer.
    uint32_t outs = 0;
    time rests_until{};
    time out_until{};
    /// Whether it rests because it refused a request.
    bool has_refused = false;
  };

  bool has_room(const entry& x, time now) const;

  /// Returns the place that has the clients of *instance*; null if none does.
  entry* home_of(uint32_t instance, time now);

  /// Returns the best place that may be asked now; null if there is none.
  /// @param only_homes Whether to skip a place while its instance has an older.
  entry* choose(time now, bool only_homes);

  std::optional<route_place> take(entry* x);

  entry* find(const route_place& x);

  static void fail(entry& x, bool counts, time now);

  std::vector<entry> entries_;

  size_t most_open_ = default_max_pending;

  /// Where the next search begins.
  size_t turn_ = 0;
};

} // namespace coppice::forward
