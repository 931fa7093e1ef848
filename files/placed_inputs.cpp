// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/placed_inputs.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/stable_hash.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <thread>

namespace coppice {

namespace {

constexpr auto placed_inputs_file = ".coppice-placed";

/// Longer than one tick of file timestamps.
constexpr auto timestamp_tick = std::chrono::milliseconds{11};

uint64_t hash_stamp(std::string_view path, const file_stamp& x) {
  return stable_hash(fmt::format("{} {} {} {} {}", x.inode, x.size,
                                 x.written_ns, x.changed_ns, path));
}

} // namespace

void placed_inputs::record(const attempt_context& at, const manifest& inputs,
                           const std::set<std::string>& overlaid) {
  std::vector<uint64_t> hashes;
  for (auto& x : inputs)
    if (struct stat info{};
        x.kind() == proto::FileEntry::FILE && !overlaid.contains(x.path())
        && ::lstat((at.working_folder / x.path()).c_str(), &info) == 0
        && S_ISREG(info.st_mode) && std::cmp_equal(info.st_size, x.size()))
      hashes.push_back(hash_stamp(x.path(), stamp_of(info, true)));
  if (hashes.empty() && overlaid.empty())
    return;
  auto path = at.folder / placed_inputs_file;
  const unique_fd file{::open(
    path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600)};
  // An input that is missing from the file is merely read again.
  std::ignore = write_all(file.get(), 0,
                          {reinterpret_cast<const char*>(hashes.data()),
                           hashes.size() * sizeof(uint64_t)},
                          path);
  std::this_thread::sleep_for(timestamp_tick);
}

placed_inputs::placed_inputs(const std::filesystem::path& folder) {
  auto path = folder / placed_inputs_file;
  const unique_fd file{
    ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat info {};
  if (!file || ::fstat(file.get(), &info) != 0 || info.st_uid != ::geteuid())
    return;
  auto n = std::min(static_cast<size_t>(info.st_size) / sizeof(uint64_t),
                    max_manifest_entries);
  auto bytes = read_part(file.get(), 0, n * sizeof(uint64_t), path);
  if (n == 0 || !bytes)
    return;
  hashes_.resize(n);
  std::memcpy(hashes_.data(), bytes.value().data(), bytes.value().size());
  std::ranges::sort(hashes_);
}

bool placed_inputs::contains(std::string_view path,
                             const file_stamp& stamp) const {
  return !hashes_.empty()
         && std::ranges::binary_search(hashes_, hash_stamp(path, stamp));
}

std::string path_in_work(std::string_view path) {
  return std::string{path.substr(
    std::min(path.size(), std::string_view{work_entry}.size() + 1))};
}

} // namespace coppice
