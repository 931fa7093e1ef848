// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/worker_key.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace coppice {

/// Detects a hello that arrives after a later hello from the same worker. Its
/// list of attempts is outdated, so all attempts started since would count as
/// lost.
class hello_order {
public:
  /// Returns false if this hello, or a later one, was already admitted for that
  /// incarnation of the node.
  /// @param sender Increases with each restart of the actor that sends hellos.
  /// @param connection Increases with each connection of that actor.
  bool admit(const worker_key& who, uint64_t sender, uint64_t connection) {
    mark next{who.incarnation, sender, connection};
    auto [i, is_first] = last_.try_emplace(who.node, next);
    // Let earlier incarnations pass: the tables refuse them with an
    // explanation.
    if (is_first || who.incarnation < std::get<0>(i->second))
      return true;
    if (next <= i->second)
      return false;
    i->second = next;
    return true;
  }

  /// Returns whether no hello was admitted after this one.
  bool is_latest(const worker_key& who, uint64_t sender,
                 uint64_t connection) const {
    auto i = last_.find(who.node);
    return i != last_.end()
           && i->second == mark{who.incarnation, sender, connection};
  }

  void forget(const std::string& node) {
    last_.erase(node);
  }

private:
  /// Incarnation, sender and connection of a hello.
  using mark = std::tuple<uint64_t, uint64_t, uint64_t>;

  std::map<std::string, mark> last_;
};

} // namespace coppice
