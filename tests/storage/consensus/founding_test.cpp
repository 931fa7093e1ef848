// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/founding.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

using members = std::vector<uint64_t>;

proto::ManagerHello peer(uint64_t member, bool blank,
                         const members& founders = {}) {
  proto::ManagerHello x;
  x.set_member(member);
  x.set_blank(blank);
  x.mutable_founders()->Add(founders.begin(), founders.end());
  return x;
}

} // namespace

CAF_TEST(all managers found the cluster together) {
  CAF_CHECK(!who_founds(2, {}, 2));
  CAF_CHECK(!who_founds(2, {peer(3, true)}, 2));
  auto all = who_founds(2, {peer(3, true), peer(1, true)}, 2);
  CAF_REQUIRE(all);
  CAF_CHECK_EQUAL(*all, (members{1, 2, 3}));
}

CAF_TEST(who finds a cluster is taken in by it) {
  auto none = who_founds(2, {peer(3, false, {1, 3})}, 2);
  CAF_REQUIRE(none);
  CAF_CHECK(none->empty());
}

CAF_TEST(a founder that was slower founds the same cluster) {
  auto same = who_founds(2, {peer(3, false, {1, 2, 3})}, 2);
  CAF_REQUIRE(same);
  CAF_CHECK_EQUAL(*same, (members{1, 2, 3}));
}
