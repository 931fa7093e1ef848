// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/crash_log.hpp"

#include "runtime/task/code_fault.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <cstring>

namespace coppice {

namespace {

std::string cause_of_crash(process_exit x) {
  if (!x.by_signal)
    return "called exit";
  auto* name = ::sigabbrev_np(x.status);
  return "crashed with "
         + (name != nullptr
              ? std::string{"SIG"} + name + " (" + ::sigdescr_np(x.status) + ')'
              : to_string(x));
}

} // namespace

crash_log::crash_log() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0)
    return;
  read_end_ = unique_fd{ends[0]};
  write_end_ = unique_fd{ends[1]};
}

proto::CodeFault crash_log::collect(uint64_t incarnation, process_exit end) {
  std::array<char, PIPE_BUF> bytes{};
  auto size = ::read(read_end_.get(), bytes.data(), bytes.size());
  proto::CodeFault out;
  if (end == process_exit{node_exit::regenerate, false})
    crashes_.clear();
  else if (size <= 0
           || !out.ParseFromArray(bytes.data(), static_cast<int>(size)))
    out.Clear();
  if (has_culprit(out)) {
    out.set_incarnation(incarnation);
    out.set_cause(cause_of_crash(end));
    append_fault(crashes_, out);
  }
  return out;
}

} // namespace coppice
