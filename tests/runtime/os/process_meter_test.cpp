// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/process_meter.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

using namespace coppice;

namespace {

constexpr size_t big = size_t{64} << 20;

/// A memory mapping of size `big`.
class mapping {
public:
  mapping(int flags, int file)
    : begin_(::mmap(nullptr, big, PROT_READ | PROT_WRITE, flags, file, 0)) {
    CAF_REQUIRE(begin_ != MAP_FAILED);
  }

  mapping(const mapping&) = delete;

  mapping& operator=(const mapping&) = delete;

  ~mapping() {
    ::munmap(begin_, big);
  }

  void read() const {
    for (size_t i = 0; i < big; i += 4'096)
      static_cast<void>(static_cast<volatile char*>(begin_)[i]);
  }

  void write() {
    std::memset(begin_, 1, big);
  }

private:
  void* begin_;
};

/// Sleeping processes. They are killed at the end.
class sleepers {
public:
  sleepers() = default;

  sleepers(const sleepers&) = delete;

  sleepers& operator=(const sleepers&) = delete;

  ~sleepers() {
    for (auto pid : pids_) {
      ::kill(pid, SIGKILL);
      ::waitpid(pid, nullptr, 0);
    }
  }

  /// Starts one in *group*; 0: in a group of its own. Returns its group.
  pid_t add(pid_t group) {
    auto pid = ::fork();
    if (pid == 0)
      for (;;)
        ::pause();
    pids_.push_back(pid);
    if (::setpgid(pid, group) != 0)
      CAF_FAIL("setpgid failed");
    return group == 0 ? pid : group;
  }

private:
  std::vector<pid_t> pids_;
};

} // namespace

CAF_TEST(the processes of a group count together) {
  sleepers xs;
  auto one = xs.add(0);
  auto two = xs.add(0);
  xs.add(two);
  rlimit few{64, 64};
  CAF_REQUIRE_EQUAL(::prlimit(two, RLIMIT_NOFILE, &few, nullptr), 0);
  auto sizes = group_meter{}.measure({{one, 1}, {two, 2}});
  CAF_REQUIRE_EQUAL(sizes.size(), 2u);
  CAF_CHECK_EQUAL(sizes[one].threads, 1u);
  CAF_CHECK_EQUAL(sizes[two].threads, 2u);
  CAF_CHECK_GREATER(sizes[one].memory_bytes, 0u);
  // The limit applies to each process, so the fullest one counts.
  CAF_CHECK_EQUAL(sizes[two].open_files, sizes[one].open_files);
  CAF_CHECK_EQUAL(sizes[two].files_limit, 64u);
}

CAF_TEST(memory that processes share counts once) {
  sleepers xs;
  pid_t group = 0;
  {
    mapping shared{MAP_PRIVATE | MAP_ANONYMOUS, -1};
    shared.write();
    group = xs.add(0);
    xs.add(group);
    xs.add(group);
  }
  group_meter meter;
  for (auto i = 0; i < 2; ++i) { // The second time, it remembers the first.
    auto memory = meter.measure({{group, 1}})[group].memory_bytes;
    CAF_CHECK(memory > big / 4 * 3);
    CAF_CHECK(memory < 2 * big); // The program itself has little.
  }
}

CAF_TEST(a group that is gone has nothing) {
  pid_t gone = 0;
  {
    sleepers xs;
    gone = xs.add(0);
  }
  auto sizes = group_meter{}.measure({{gone, 1}});
  CAF_REQUIRE_EQUAL(sizes.size(), 1u);
  CAF_CHECK_EQUAL(sizes[gone].threads, 0u);
  CAF_CHECK_EQUAL(sizes[gone].memory_bytes, 0u);
}

CAF_TEST(a process that is gone cannot be measured) {
  pid_t gone = 0;
  {
    sleepers xs;
    gone = xs.add(0);
    CAF_CHECK(measure_process(gone).has_value());
  }
  CAF_CHECK(!measure_process(gone).has_value());
}

CAF_TEST(pages of a mapped file are no memory of a process) {
  auto memory = [] { return measure_process(::getpid())->memory_bytes; };
  std::string name = "/var/tmp/coppice-XXXXXX"; // /tmp may be in memory.
  auto file = ::mkstemp(name.data());
  CAF_REQUIRE(file >= 0);
  ::unlink(name.c_str());
  CAF_REQUIRE_EQUAL(::ftruncate(file, big), 0);
  auto before = memory();
  mapping pages{MAP_SHARED, file};
  ::close(file);
  pages.read();
  CAF_CHECK(memory() < before + big / 4);
  mapping own{MAP_PRIVATE | MAP_ANONYMOUS, -1};
  own.write();
  CAF_CHECK(memory() > before + big / 4 * 3);
}
