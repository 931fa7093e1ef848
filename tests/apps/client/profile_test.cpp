// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/profile.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

/// Returns an announcement with one manager for each letter.
proto::ClusterAddresses announce(std::string_view managers, uint64_t index) {
  proto::ClusterAddresses x;
  x.set_cluster_id(7);
  x.set_index(index);
  for (auto name : managers)
    x.add_managers(std::string(1, name));
  return x;
}

struct profile_fixture {
  profile_fixture() {
    proto::ClientProfile x;
    x.set_token("secret");
    for (auto* name : {"t", "a", "b"}) // The first is a tunnel.
      x.add_managers(name);
    CAF_REQUIRE(save_profile(credential, x, announce("ab", 10)));
  }

  /// Returns the managers that are saved after *x* has arrived.
  std::string after(const proto::ClusterAddresses& x) const {
    update_profile(credential, x);
    auto saved = load_profile(credential);
    CAF_REQUIRE(saved);
    CAF_CHECK_EQUAL(saved.value().token(), "secret");
    std::string out;
    for (auto& name : saved.value().managers())
      out += name;
    return out;
  }

  test::temp_folder folder;
  fs::path credential = folder.path() / "credential.pem";
  fs::path file = folder.path() / "credential.pem.json";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(profile_tests, profile_fixture)

CAF_TEST(an update replaces only what the cluster has announced) {
  CAF_CHECK(after(announce("cb", 11)) == "tbc");
  CAF_CHECK(after(announce("d", 12)) == "td");
}

CAF_TEST(neither an older list nor another cluster changes the profile) {
  CAF_CHECK(after(announce("c", 9)) == "tab");
  auto other = announce("c", 99);
  other.set_cluster_id(8);
  CAF_CHECK(after(other) == "tab");
}

CAF_TEST(a restored cluster may have a shorter log) {
  auto restored = announce("c", 2);
  restored.set_lineage(5);
  CAF_CHECK(after(restored) == "tc");
}

CAF_TEST(a profile that is read - only or missing stays so) {
  fs::permissions(file, fs::perms::owner_read);
  CAF_CHECK(after(announce("c", 11)) == "tab");
  fs::remove(file);
  update_profile(credential, announce("c", 11));
  CAF_CHECK(!fs::exists(file));
}

CAF_TEST_FIXTURE_SCOPE_END()
