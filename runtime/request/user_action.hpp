// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace coppice {

/// What a person asks to be done to tasks or runs. The list of events records
/// it once the reply tells which tasks it has affected.
struct user_action {
  /// The words before the id of a task: "cancel task".
  std::string text;
  std::string by;
  /// See `Request.command_key`.
  uint64_t command_key = 0;
  /// The product of a run that it starts.
  std::string product{};
  /// It does not affect a task that has these options already.
  bool only_sets_options = false;
};

/// Returns nothing for reads, submits, and requests that name no author.
std::optional<user_action> action_of(const proto::Request& x);

/// Returns the event for an action; nothing if it has affected no task.
/// @param product_name Returns the name of the product with a number.
std::optional<proto::NoteCommand>
note_of_action(const user_action& x, const proto::Reply& reply,
               const std::function<std::string(uint32_t)>& product_name);

/// Counts the tasks of *x* in an earlier note or event of the same command.
void add_to_action(auto& earlier, const proto::NoteCommand& x) {
  earlier.set_more(earlier.more() + 1 + x.more());
  for (auto& product : x.products())
    if (!std::ranges::contains(earlier.products(), product))
      earlier.add_products(product);
}

} // namespace coppice
