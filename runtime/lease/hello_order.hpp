// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/worker_key.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace coppice {

/// Recognises a hello that a later one has overtaken. What it lists as held is
/// outdated, and all that was started since would count as lost.
class hello_order {
public:
  /// Returns false if that start of the node has said a later hello, or this
  /// one.
  /// @param speaker Rises with each restart of the actor that says it.
  /// @param connection Counted by each speaker.
  bool admit(const worker_key& who, uint64_t speaker, uint64_t connection) {
    mark next{who.incarnation, speaker, connection};
    auto [i, is_first] = last_.try_emplace(who.node, next);
    // Earlier starts of a node are refused by the tables, which say why.
    if (is_first || who.incarnation < std::get<0>(i->second))
      return true;
    if (next <= i->second)
      return false;
    i->second = next;
    return true;
  }

  /// Returns whether no hello was admitted after this one.
  bool is_latest(const worker_key& who, uint64_t speaker,
                 uint64_t connection) const {
    auto i = last_.find(who.node);
    return i != last_.end()
           && i->second == mark{who.incarnation, speaker, connection};
  }

  void forget(const std::string& node) {
    last_.erase(node);
  }

private:
  using mark = std::tuple<uint64_t, uint64_t, uint64_t>;

  std::map<std::string, mark> last_;
};

} // namespace coppice
