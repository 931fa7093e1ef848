// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/lost_data.hpp"

#include "storage/consensus/membership.hpp"

#include <caf/test/unit_test.hpp>

#include <string_view>

using namespace coppice;

namespace {

/// Returns the member number of the manager *x*. A capital letter means the
/// same manager with a new, empty data folder.
uint64_t member_of(char x) {
  auto name = static_cast<char>(x | 0x20);
  return uint64_t{manager_tag({&name, 1})} << 32 | (x == name ? 1 : 2);
}

/// Returns the hello of a manager with a running replica, whose log lists
/// *voters*.
proto::ManagerHello manager(char who, std::string_view voters = {}) {
  proto::ManagerHello x;
  x.set_node(std::string(1, static_cast<char>(who | 0x20)));
  x.set_member(member_of(who));
  x.add_groups("cluster");
  for (auto voter : voters)
    x.add_voters(member_of(voter));
  return x;
}

std::string loss_summary(std::vector<proto::ManagerHello> xs) {
  auto text = explain_lost_data(std::move(xs));
  return text.substr(0, text.find(':'));
}

} // namespace

CAF_TEST(two of three with empty folders need a restore) {
  auto text
    = explain_lost_data({manager('C'), manager('a', "abc"), manager('B')});
  CAF_CHECK_EQUAL(
    text, "2 of 3 managers have lost their data: b and c came back with empty "
          "data folders, which leaves no majority. Put the data back if it "
          "still exists; otherwise 'coppice restore' creates a new cluster "
          "from the data of node a");
}

CAF_TEST(data is lost once the rest can be no majority) {
  CAF_CHECK(loss_summary({manager('a', "ab"), manager('B')})
            == "1 of 2 managers has lost its data");
  CAF_CHECK(loss_summary({manager('a', "abc"), manager('B')}).empty());
  std::vector five{manager('a', "abcde"), manager('C'), manager('D')};
  CAF_CHECK(loss_summary(five).empty());
  five.push_back(manager('E'));
  five.push_back(manager('b', "abcde"));
  CAF_CHECK(loss_summary(five) == "3 of 5 managers have lost their data");
  CAF_CHECK(explain_lost_data(five).ends_with("node a or b"));
}

CAF_TEST(a manager that was still catching up is no survivor) {
  auto text
    = explain_lost_data({manager('A'), manager('B', "abc"), manager('C')});
  CAF_CHECK(text.starts_with("3 of 3"));
  CAF_CHECK(text.ends_with("from a backup"));
}

CAF_TEST(a manager that is cut off while it catches up concludes nothing) {
  CAF_CHECK(loss_summary({manager('B', "ab")}).empty());
  CAF_CHECK(loss_summary({manager('A', "a")}).empty());
}

CAF_TEST(elections and first starts and restores lose nothing) {
  CAF_CHECK(loss_summary({manager('a', "abc"), manager('b', "abc")}).empty());
  CAF_CHECK(loss_summary({manager('a'), manager('b'), manager('c')}).empty());
  CAF_CHECK(
    loss_summary({manager('a', "abc"), manager('b'), manager('c')}).empty());
  CAF_CHECK(
    loss_summary({manager('a', "a"), manager('B'), manager('C')}).empty());
}

CAF_TEST(a log from before managers were replaced proves nothing) {
  auto with = [](const proto::ManagerHello& b) {
    return loss_summary({manager('a', "abcde"), b, manager('C'), manager('D')});
  };
  CAF_CHECK(!with(manager('B')).empty());
  CAF_CHECK(with(manager('B', "aBCde")).empty());
  auto starting = manager('B');
  starting.clear_groups();
  CAF_CHECK(with(starting).empty());
  auto older = manager('B');
  older.set_lineage(0);
  CAF_CHECK(with(older).empty());
}
