// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/stream_index.hpp"

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <vector>

namespace coppice {

namespace {

struct indexed_range {
  uint64_t begin = 0;
  /// 0 if the record was dropped, or cannot be read.
  uint64_t end = 0;
};

constexpr int64_t range_bytes = sizeof(indexed_range);

/// An index keeps at least this much of its end: four million writes.
constexpr int64_t kept_index_bytes = 64 << 20;

constexpr int64_t max_ranges_per_reply = 8'192;

std::vector<indexed_range> read_ranges(int index, int64_t from, int64_t to) {
  std::vector<indexed_range> out(static_cast<size_t>(to - from));
  static_cast<void>(!::pread(
    index, out.data(), out.size() * sizeof(indexed_range), from * range_bytes));
  return out;
}

/// Returns the number of records that end at or before *offset*.
int64_t count_ranges_before(int index, int64_t count, uint64_t offset) {
  int64_t low = 0;
  while (low < count) {
    auto middle = (low + count) / 2;
    if (read_ranges(index, middle, middle + 1)[0].end <= offset)
      low = middle + 1;
    else
      count = middle;
  }
  return low;
}

} // namespace

std::filesystem::path stream_index_of(const std::filesystem::path& log) {
  return log.string() + ".index";
}

int64_t begin_indexed_write(int index) {
  auto at = ::lseek(index, 0, SEEK_END);
  return at % range_bytes == 0 && ::ftruncate(index, at + 1) == 0 ? at : -1;
}

void finish_indexed_write(int index, int64_t at, int log, uint64_t size) {
  // The node also appends to the log, so only now is the offset known.
  auto end = static_cast<uint64_t>(::lseek(log, 0, SEEK_CUR));
  const indexed_range x{end - size, end};
  if (::pwrite(index, &x, sizeof x, at) > 0 && at > kept_index_bytes
      && at % kept_index_bytes == 0)
    static_cast<void>(::fallocate(index,
                                  FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                                  at - kept_index_bytes));
}

void add_streams(const std::filesystem::path& index, bool may_grow,
                 proto::LogReply& x) {
  auto& out = *x.mutable_streams();
  const unique_fd file{::open(index.c_str(), O_RDONLY | O_CLOEXEC)};
  // The log has only the node's notes until the command starts.
  if (!file)
    return out.set_is_incomplete(errno != ENOENT);
  struct stat info{};
  ::fstat(file.get(), &info);
  auto size = info.st_size;
  // The command may have started since the caller looked.
  may_grow = may_grow || std::abs(std::time(nullptr) - info.st_mtime) <= 2;
  auto count = size / range_bytes;
  auto begin = x.next() - x.data().size();
  // One more record shows whether any were dropped.
  auto from
    = std::max<int64_t>(count_ranges_before(file.get(), count, begin) - 1, 0);
  auto to = std::min(count, from + max_ranges_per_reply);
  auto known = begin;
  for (auto& range : read_ranges(file.get(), from, to)) {
    out.set_is_incomplete(out.is_incomplete() || range.end == 0);
    known = std::max(known, range.end);
    if (range.end <= begin || range.begin >= x.next())
      continue;
    if (!out.bounds().empty() && *out.bounds().rbegin() == range.begin)
      out.mutable_bounds()->RemoveLast();
    else
      out.add_bounds(range.begin);
    out.add_bounds(range.end);
  }
  auto is_unfinished = to == count && size % range_bytes != 0;
  if (is_unfinished && !may_grow) {
    out.set_is_incomplete(true);
  } else if ((is_unfinished || to < count) && known < x.next()) {
    x.mutable_data()->resize(known - begin);
    x.set_next(known);
    x.set_complete(false);
  }
}

} // namespace coppice
