// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_registry.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <numeric>

namespace coppice::slurm {

namespace {

// Byte offsets of the locks in the file. The first lock guards all changes.
constexpr off_t registry_guard = 0;
constexpr off_t cpu_locks_offset = 1;
constexpr off_t gpu_locks_offset = 10'000;
constexpr off_t step_locks_offset = 20'000;

/// Distance between the locks for the processors and GPUs of two nodes.
constexpr off_t node_locks_stride = off_t{1} << 40;

} // namespace

result<step_registry>
step_registry::open_in(const std::filesystem::path& folder) {
  unique_fd file{
    open((folder / "steps").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (!file)
    return error{ec::system_failure,
                 "cannot use " + folder.string() + ": " + std::strerror(errno)};
  return step_registry{std::move(file)};
}

bool step_registry::lock(int command, short type, off_t first,
                         off_t count) const {
  struct flock range{};
  range.l_type = type;
  range.l_start = first;
  range.l_len = count;
  return fcntl(file_.get(), command, &range) == 0;
}

std::vector<uint32_t> step_registry::take_free(off_t first, size_t total,
                                               size_t wanted) const {
  std::vector<uint32_t> out;
  for (uint32_t i = 0; i < total && out.size() < wanted; ++i)
    if (lock(F_SETLK, F_WRLCK, first + i))
      out.push_back(i);
  return out;
}

std::optional<std::vector<uint32_t>>
step_registry::take_on(uint32_t rank, const step_plan& x) const {
  std::vector<uint32_t> gpus(x.gpus);
  std::iota(gpus.begin(), gpus.end(), 0);
  if (x.overlaps)
    return gpus;
  auto base = rank * node_locks_stride;
  gpus = take_free(base + gpu_locks_offset, x.job_gpus.size(), x.gpus);
  if (gpus.size() == x.gpus
      && take_free(base + cpu_locks_offset, x.job_cpus, x.cpus).size()
           == x.cpus)
    return gpus;
  lock(F_SETLK, F_UNLCK, base + cpu_locks_offset,
       step_locks_offset - cpu_locks_offset);
  return std::nullopt;
}

std::vector<step_part> step_registry::try_to_take(const step_plan& x) {
  std::vector<step_part> out;
  std::vector<uint32_t> ranks;
  lock(F_SETLKW, F_WRLCK, registry_guard);
  for (auto rank : x.candidates)
    if (auto gpus = out.size() < x.nodes ? take_on(rank, x) : std::nullopt) {
      out.push_back(
        {0, {}, static_cast<uint32_t>(out.size()), std::move(*gpus)});
      ranks.push_back(rank);
    }
  if (out.size() < x.nodes)
    out.clear();
  // A length of 0 means all locks of this process.
  lock(F_SETLK, F_UNLCK, registry_guard, out.empty() ? 0 : 1);
  for (auto& part : out)
    part.ranks = ranks;
  return out;
}

uint32_t step_registry::add_step() {
  // The size of the file is the number of steps so far.
  lock(F_SETLKW, F_WRLCK, registry_guard);
  auto number = lseek(file_.get(), 0, SEEK_END);
  if (ftruncate(file_.get(), number + 1) == 0)
    lock(F_SETLK, F_WRLCK, step_locks_offset + number);
  lock(F_SETLK, F_UNLCK, registry_guard);
  return static_cast<uint32_t>(number);
}

std::vector<pid_t> step_registry::running_steps() const {
  std::vector<pid_t> out;
  for (off_t i = 0, count = lseek(file_.get(), 0, SEEK_END); i < count; ++i) {
    struct flock range{};
    range.l_type = F_WRLCK;
    range.l_start = step_locks_offset + i;
    range.l_len = 1;
    if (fcntl(file_.get(), F_GETLK, &range) == 0 && range.l_type != F_UNLCK
        && range.l_pid > 0)
      out.push_back(range.l_pid);
  }
  return out;
}

} // namespace coppice::slurm
