// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs a cluster's real actors under random faults, one process for each seed.
// See docs/internals/simulation.md.

#include "runtime/invariant.hpp"
#include "runtime/os/folder_walk.hpp"
#include "tests/simulation/coverage.hpp"
#include "tests/simulation/os/fibers.hpp"
#include "tests/simulation/scenario.hpp"
#include "tests/simulation/trace.hpp"
#include "tests/support/seeds.hpp"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <iostream>

using namespace coppice;

namespace {

namespace fs = std::filesystem;

/// Ends a seed that spins, or blocks in a function that os/ does not replace.
constexpr unsigned max_real_seconds = test::is_sanitized ? 800 : 300;

fs::path make_folder() {
  struct statfs memory{};
  auto has_memory = ::statfs("/dev/shm", &memory) == 0
                    && memory.f_bavail * memory.f_bsize >= 1 << 30;
  std::string path = (has_memory ? "/dev/shm" : fs::temp_directory_path())
                     / "coppice-simulation-XXXXXX";
  if (!::mkdtemp(path.data()))
    throw std::runtime_error{"cannot create " + path};
  return path;
}

[[noreturn]] void run_seed(uint32_t seed, const fs::path& folder) {
  ::alarm(max_real_seconds);
  // The files of killed nodes stay open.
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  ::setenv("PATH", "/nowhere", 1); // Workers announce the tools that they find.
  ::setenv("TMPDIR", folder.c_str(), 1);
  audits_invariants = true;
  sim::begin_trace(::creat((folder / "report").c_str(), 0600));
  sim::run(seed, [&] { sim::run_scenario(folder); });
}

/// Runs seeds in child processes, and collects their reports.
class seed_runner {
public:
  void run(const std::vector<uint32_t>& seeds) {
    for (auto seed : seeds) {
      if (children_.size() == test::number_from("COPPICE_JOBS", 1))
        collect();
      auto folder = make_folder();
      auto pid = ::fork();
      if (pid == 0)
        run_seed(seed, folder);
      COPPICE_ASSERT(pid > 0);
      children_[pid] = {seed, folder};
    }
    while (!children_.empty())
      collect();
  }

  void report_failure(const std::string& text) {
    std::cout << text << "\n\n" << std::flush;
    ++failures;
  }

  std::map<std::string, size_t> covered;
  size_t failures = 0;

private:
  void collect() {
    auto status = 0;
    auto [seed, folder] = children_.extract(::wait(&status)).mapped();
    std::ifstream report{folder / "report"};
    remove_folder(folder);
    auto name = "COPPICE_SEED=" + std::to_string(seed);
    std::string line;
    if (status != 0 || !std::getline(report, line))
      return report_failure(
        name
        + (WIFSIGNALED(status)
             ? " ends with signal " + std::to_string(WTERMSIG(status))
             : " fails"));
    auto [known, is_first] = hashes_.try_emplace(seed, line);
    if (known->second != line)
      report_failure(name + " does not replay identically");
    while (is_first && std::getline(report, line))
      ++covered[line];
  }

  std::map<pid_t, std::pair<uint32_t, fs::path>> children_;
  std::map<uint32_t, std::string> hashes_;
};

} // namespace

int main() try {
  constexpr uint32_t fixed_seeds = 32;
  auto seeds = test::seeds(test::is_sanitized ? 1 : fixed_seeds);
  seed_runner runner;
  runner.run(seeds);
  auto replays = static_cast<ptrdiff_t>(seeds.size() / 20);
  runner.run({seeds.begin(), seeds.begin() + replays});
  // A few seeds other than the fixed ones may miss something by chance.
  if (seeds.size() >= (seeds.front() == 1 ? fixed_seeds : 500)) {
    for (auto& [what, n] : runner.covered)
      std::cout << n << " seeds with " << what << '\n';
    for (auto& gap : sim::find_coverage_gaps(runner.covered))
      runner.report_failure(gap);
  }
  std::cout << seeds.size() << " seeds, " << replays << " replays, "
            << runner.failures << " failures\n";
  return runner.failures == 0 ? 0 : 1;
} catch (const std::exception& why) {
  std::cerr << why.what() << '\n';
  return 2;
}
