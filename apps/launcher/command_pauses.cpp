// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/command_pauses.hpp"

#include "apps/launcher/process_tree.hpp"
#include "runtime/os/boot_time.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

namespace coppice {

namespace {

/// How long the launcher waits for processes to act on SIGSTOP.
constexpr auto sigstop_timeout = std::chrono::milliseconds{300};

/// The end of a pause waits for the same, but without blocking. A process that
/// somebody else has continued never stops, so there is a limit.
constexpr auto resume_retry_delay = std::chrono::milliseconds{5};
constexpr auto max_resume_retries = 2'000;

/// Waits until no process in *xs* is runnable, and removes each from *xs*.
/// @returns False if a process is still runnable at *end*.
bool await_frozen(std::vector<pid_t>& xs,
                  std::chrono::steady_clock::time_point end) {
  for (; !xs.empty(); xs.pop_back())
    while (has_thread_in(xs.back(), "R")) {
      if (std::chrono::steady_clock::now() >= end)
        return false;
      std::this_thread::sleep_for(std::chrono::microseconds{200});
    }
  return true;
}

} // namespace

void command_pauses::begin(const proto::CommandRecord& x,
                           const process_owners& owners, launch_time until) {
  auto& to = all_[x.id()];
  to.until = until;
  to.resume_retries = 0;
  to.group = x.pid();
  kill(-to.group, SIGSTOP);
  auto tops = owners.orphans_of(x.id());
  tops.push_back(x.pid());
  std::set<pid_t> known{to.processes.begin(), to.processes.end()};
  auto freezing = to.processes;
  auto end = std::chrono::steady_clock::now() + sigstop_timeout;
  // Two passes: processes in other process groups may fork until they are
  // stopped.
  for (auto round = 0; round < 2; ++round)
    for (auto pid : with_descendants(tops)) {
      if (!known.insert(pid).second)
        continue;
      // Stop parents first: a shell with job control that sees its job stop
      // would start the next command.
      if (getpgid(pid) != to.group && !await_frozen(freezing, end))
        return;
      if (kill(pid, SIGSTOP) == 0)
        freezing.push_back(to.processes.emplace_back(pid));
    }
}

void command_pauses::end(uint64_t id) {
  auto found = all_.find(id);
  if (found == all_.end())
    return;
  auto& x = found->second;
  // Children first: a parent with job control must not find them stopped.
  for (auto& xs = x.processes; !xs.empty(); xs.pop_back()) {
    // If both signals reach the group during one fork, Linux gives the child
    // only the SIGSTOP, and nothing would continue it. A fork may also sleep.
    if (has_thread_in(xs.back(), "RD")
        && x.resume_retries++ < max_resume_retries) {
      // After vfork, the parent cannot stop before its child goes on.
      for (auto child : children_of(xs.back()))
        kill(child, SIGCONT);
      x.until = read_boot_time() + resume_retry_delay;
      return;
    }
    kill(xs.back(), SIGCONT);
  }
  kill(-x.group, SIGCONT);
  all_.erase(found);
}

launch_time command_pauses::end_until(launch_time now) {
  for (auto i = all_.begin(); i != all_.end();)
    if (auto& [id, x] = *i++; x.until <= now)
      end(id);
  auto next = launch_time::max();
  for (auto& [id, x] : all_)
    next = std::min(next, x.until);
  return next;
}

} // namespace coppice
