// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/shared_room.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/dsl.hpp>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

using namespace coppice;

namespace {

struct fixture {
  /// Writes a file of a control group.
  void write(const std::filesystem::path& group, const std::string& file,
             const std::string& text) {
    std::filesystem::create_directories(group);
    std::ofstream{group / file} << text << '\n';
  }

  test::temp_folder folder;
  std::filesystem::path outer = folder.path() / "outer";
  std::filesystem::path inner = outer / "inner";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(shared_room_tests, fixture)

CAF_TEST(without limits of groups the machine is the limit) {
  write(inner, "memory.max", "max");
  auto x = memory_room({inner, outer});
  CAF_CHECK_GREATER(x.limit, 1u << 20);
  CAF_CHECK_GREATER(x.available, 0u);
  CAF_CHECK_LESS(x.available, x.limit);
}

CAF_TEST(the limit of a group further up counts too) {
  write(inner, "memory.max", "9000");
  write(inner, "memory.current", "3000");
  write(outer, "memory.max", "8000");
  write(outer, "memory.current", "7000");
  auto x = memory_room({inner, outer});
  CAF_CHECK_EQUAL(x.limit, 8'000u);
  CAF_CHECK_EQUAL(x.available, 1'000u);
}

CAF_TEST(pages of files are available) {
  write(inner, "memory.max", "9000");
  write(inner, "memory.current", "8000");
  write(
    inner, "memory.stat",
    "anon 3000\nfile 5500\nshmem 500\ninactive_file 4000\nactive_file 1000");
  CAF_CHECK_EQUAL(memory_room({inner}).available, 6'000u);
}

CAF_TEST(control groups of version 1 count as well) {
  write(inner, "memory.limit_in_bytes", "9000");
  write(inner, "memory.usage_in_bytes", "8000");
  write(inner, "memory.stat",
        "inactive_file 1\ntotal_inactive_file 4000\ntotal_active_file 1000");
  auto x = memory_room({inner});
  CAF_CHECK_EQUAL(x.limit, 9'000u);
  CAF_CHECK_EQUAL(x.available, 6'000u);
  std::istringstream old{"4:memory:/a/b\n2:cpu,cpuacct:/c\n3:pids:/\n"};
  using list = std::vector<std::filesystem::path>;
  CAF_CHECK(control_groups(old)
            == (list{"/sys/fs/cgroup/memory/a/b", "/sys/fs/cgroup/memory/a",
                     "/sys/fs/cgroup/memory", "/sys/fs/cgroup/cpu,cpuacct/c",
                     "/sys/fs/cgroup/cpu,cpuacct", "/sys/fs/cgroup/pids"}));
  std::istringstream current{"0::/a\nnonsense\n\n"};
  CAF_CHECK_EQUAL(control_groups(current).front().string(), "/sys/fs/cgroup/a");
}

CAF_TEST(threads have the least room of all groups) {
  write(inner, "pids.max", "max");
  CAF_CHECK_EQUAL(threads_room({inner}).limit, 0u);
  write(outer, "pids.max", "500");
  write(outer, "pids.current", "420");
  auto x = threads_room({inner, outer});
  CAF_CHECK_EQUAL(x.limit, 500u);
  CAF_CHECK_EQUAL(x.available, 80u);
}

CAF_TEST_FIXTURE_SCOPE_END()
