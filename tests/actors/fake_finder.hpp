// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"

#include <caf/result.hpp>
#include <caf/sec.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace coppice::test {

using managers_ptr = std::shared_ptr<std::vector<directory_actor>>;

/// Returns these managers in turn, or an error if there are none.
inline manager_finder::behavior_type fake_finder(manager_finder::pointer,
                                                 const managers_ptr& xs) {
  return {
    [xs, turn = size_t{0}](caf::connect_atom, const std::string&) mutable
      -> caf::result<directory_actor> {
      if (xs->empty())
        return caf::make_error(caf::sec::cannot_connect_to_node);
      return (*xs)[turn++ % xs->size()];
    },
  };
}

} // namespace coppice::test
