// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/error.hpp>
#include <caf/make_message.hpp>

#include <string>
#include <utility>

namespace coppice {

/// Exit reason of an actor that found its own state or input inconsistent: a
/// bug, which says nothing about the disk. Any `std::logic_error` causes it.
inline caf::error failed_check(std::string what) {
  return {1, caf::atom("check"), caf::make_message(std::move(what))};
}

/// Returns whether *x* reports a failed consistency check.
inline bool is_failed_check(const caf::error& x) {
  return x && x.category() == caf::atom("check");
}

/// Returns the message that was passed to `failed_check`.
inline const std::string& text_of_check(const caf::error& x) {
  return x.context().get_as<std::string>(0);
}

/// Returns whether *x* concerns only the actor that has ended, and neither the
/// disk nor the process.
inline bool is_actor_fault(const caf::error& x) {
  return is_failed_check(x) || x == caf::exit_reason::kill;
}

/// Says for users why an actor has ended.
inline std::string describe_end(const caf::actor_system& sys,
                                const caf::error& x) {
  if (!x)
    return "it finished";
  if (x == caf::exit_reason::kill)
    return "it was killed";
  auto& details = x.context();
  return details.match_elements<std::string>() ? details.get_as<std::string>(0)
                                               : sys.render(x);
}

} // namespace coppice
