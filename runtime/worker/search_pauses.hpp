// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Chooses how long a worker pauses between managers while it looks for the
/// leader, and which events are worth a line in the log. Managers that cannot
/// be reached are asked less and less often; those that are not the leader are
/// still asked often, because one of them soon will be.
class search_pauses {
public:
  using milliseconds = std::chrono::milliseconds;

  /// @param least First pause.
  /// @param most Maximum pause.
  /// @pre `0 < least <= most`
  search_pauses(milliseconds least, milliseconds most)
    : least_(least),
      most_(most) {}

  /// Returns the pause after a manager was lost, or could not be reached.
  /// @param chance Random number that shortens the pause by up to half, so that
  ///               many workers do not come back at once.
  milliseconds after_loss(uint64_t chance);

  /// Returns the pause after a manager answered that it is not the leader.
  milliseconds after_follower(uint64_t chance);

  /// Records that the search has ended.
  void found();

  /// Returns whether the last loss is worth a line in the log: the first one
  /// is, and then one of many.
  bool loss_is_news() const;

  /// Returns whether managers that do not lead are worth one: after very many.
  bool election_is_news() const;

private:
  milliseconds next(uint64_t chance);

  milliseconds least_;
  milliseconds most_;
  uint32_t failures_ = 0;
  uint32_t followers_ = 0;
};

} // namespace coppice
