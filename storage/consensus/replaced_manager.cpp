// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/replaced_manager.hpp"

#include "storage/consensus/lost_data.hpp"
#include "storage/consensus/membership.hpp"

#include <algorithm>
#include <cstdint>

namespace coppice {

namespace {

bool lists_voter(const proto::ManagerHello& witness, uint64_t member) {
  return std::ranges::count(witness.voters(), member) != 0;
}

/// Returns whether another member votes under the name of *member*.
bool lists_namesake(const proto::ManagerHello& witness, uint64_t member) {
  return !lists_voter(witness, member)
         && std::ranges::count(witness.voters(), tag_of(member), tag_of) != 0;
}

error replaced_error(const proto::ManagerHello& x) {
  return {ec::fenced,
          "manager " + x.node()
            + " was replaced, so its old machine is refused: stop the node "
              "there, and remove its data folder"};
}

} // namespace

bool is_replaced(const proto::ManagerHello& x,
                 const std::vector<proto::ManagerHello>& others) {
  auto newest = std::ranges::max_element(others, {},
                                         &proto::ManagerHello::managers_index);
  return newest != others.end() && newest->managers_index() > x.managers_index()
         && lists_voter(x, x.member()) && lists_namesake(*newest, x.member());
}

result<> check_succession(const proto::ManagerHello& x,
                          const proto::ManagerHello& own,
                          std::vector<proto::ManagerHello> peers) {
  // The peers come first, so that `holder` finds the one that is connected.
  peers.push_back(own);
  peers.push_back(x);
  if (is_replaced(x, peers))
    return replaced_error(x);
  if (is_replaced(own, peers))
    return replaced_error(own);
  auto holder = std::ranges::find(peers, x.node(), &proto::ManagerHello::node);
  if (holder->member() != x.member() && !is_replaced(*holder, peers))
    return error{ec::overloaded,
                 "two machines run as manager " + x.node()
                   + "; the second is refused until the first one stops"};
  auto is_new = holder == peers.end() - 1 || holder->member() != x.member();
  if (is_new && x.voters().empty() && !has_no_state(x)
      && lists_namesake(own, x.member()))
    return error{ec::not_leader,
                 "manager " + x.node() + " has not read its log yet"};
  return ok();
}

} // namespace coppice
