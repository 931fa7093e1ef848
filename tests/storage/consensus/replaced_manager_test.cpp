// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/replaced_manager.hpp"

#include "storage/consensus/membership.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

/// A capital letter is the machine that replaces the manager of that name.
uint64_t member_of(char x) {
  auto name = static_cast<char>(x | 0x20);
  return uint64_t{manager_tag({&name, 1})} << 32 | (x == name ? 1 : 2);
}

/// Returns the hello of a manager whose log lists *voters* at *index*.
proto::ManagerHello hello(char who, std::string_view voters, uint64_t index) {
  proto::ManagerHello x;
  x.set_node(std::string(1, static_cast<char>(who | 0x20)));
  x.set_member(member_of(who));
  x.set_managers_index(index);
  for (auto voter : voters)
    x.add_voters(member_of(voter));
  return x;
}

std::optional<ec> refusal_of(const proto::ManagerHello& x,
                             const proto::ManagerHello& own,
                             std::vector<proto::ManagerHello> peers = {}) {
  auto okay = check_succession(x, own, std::move(peers));
  return okay ? std::nullopt : std::optional{okay.error().code};
}

} // namespace

CAF_TEST(both sides refuse an old machine even while its successor is away) {
  auto old = hello('a', "abc", 10);
  auto other = hello('b', "Abc", 20);
  CAF_CHECK(refusal_of(old, other) == ec::fenced);
  CAF_CHECK(refusal_of(other, old) == ec::fenced);
  CAF_CHECK(refusal_of(old, other, {hello('A', "Abc", 20)}) == ec::fenced);
}

CAF_TEST(a manager that has missed the replacement goes by the newest log) {
  auto behind = hello('c', "abc", 11);
  auto old = hello('a', "abc", 10);
  CAF_CHECK(!refusal_of(hello('A', "Abc", 20), behind));
  CAF_CHECK(!refusal_of(hello('A', "Abc", 20), behind, {old}));
  CAF_CHECK(refusal_of(old, behind, {hello('b', "Abc", 20)}) == ec::fenced);
}

CAF_TEST(a new machine is accepted while it catches up) {
  auto own = hello('b', "abc", 15);
  auto blank = hello('A', "", 0);
  blank.set_blank(true);
  CAF_CHECK(!refusal_of(blank, own));
  CAF_CHECK(!refusal_of(hello('A', "", 0), own, {blank}));
  CAF_CHECK(!refusal_of(hello('A', "abc", 3), own));
}

CAF_TEST(during a replacement the machine that is connected keeps the name) {
  auto own = hello('b', "abc", 15);
  auto old = hello('a', "abc", 10);
  CAF_CHECK(refusal_of(old, own, {hello('A', "abc", 15)}) == ec::overloaded);
  CAF_CHECK(refusal_of(hello('A', "abc", 15), own, {old}) == ec::overloaded);
  // Its data may have been put back.
  CAF_CHECK(!refusal_of(old, own));
}

CAF_TEST(a machine that may be the old one waits until it has read its log) {
  CAF_CHECK(refusal_of(hello('a', "", 0), hello('b', "Abc", 20))
            == ec::not_leader);
  CAF_CHECK(!refusal_of(hello('A', "", 0), hello('b', "Abc", 20)));
}

CAF_TEST(a manager that was removed and is added again is not replaced) {
  CAF_CHECK(!refusal_of(hello('a', "abc", 10), hello('b', "bc", 20)));
}
