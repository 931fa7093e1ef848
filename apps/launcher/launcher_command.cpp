// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/launcher_command.hpp"

#include "actors/replies.hpp"
#include "apps/launcher/log_pump.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

namespace coppice {

namespace {

unique_fd inherit_descriptor(int fd) {
  fcntl(fd, F_SETFD, FD_CLOEXEC);
  return unique_fd{fd};
}

void add_lines(launcher_command& to, const std::vector<line_cutter::line>& xs,
               int64_t now = wall_clock_ms(),
               std::optional<uint64_t> output_bytes = {}) {
  for (auto& x : xs)
    to.has_update |= to.digest.add(x, now, output_bytes);
}

} // namespace

launcher_command::launcher_command(const proto::LauncherEstate::Item& x)
  : record(x.record()),
    exec_status(inherit_descriptor(x.exec_status())),
    progress(inherit_descriptor(x.progress())),
    digest(x.said()) {
  std::vector<line_cutter::line> none;
  lines.append(x.line(), none);
}

proto::LauncherEstate::Item launcher_command::save_for_exec() const {
  proto::LauncherEstate::Item out;
  *out.mutable_record() = record;
  *out.mutable_said() = digest.state();
  out.set_exec_status(exec_status.get());
  out.set_progress(progress.get());
  for (auto fd : {exec_status.get(), progress.get()})
    fcntl(fd, F_SETFD, 0);
  std::vector<line_cutter::line> partial_lines;
  line_cutter{lines}.finish(partial_lines);
  // Add a byte, so that the line is detected as too long again after the exec.
  for (auto& x : partial_lines)
    out.set_line(x.text + (x.truncated ? " " : ""));
  return out;
}

ssize_t launcher_command::read_progress(const log_pump& logs) {
  std::array<char, read_bytes> buffer;
  // Measure the output after the lines were written, and before they leave the
  // pipe: whoever names a checkpoint may wait for that before it prints more.
  auto size = 0;
  ioctl(progress.get(), FIONREAD, &size);
  auto output_bytes = size > 0 ? logs.output_bytes(record.id()) : std::nullopt;
  auto now = wall_clock_ms();
  auto n
    = read(progress.get(), buffer.data(),
           std::clamp<size_t>(static_cast<size_t>(size), 1, buffer.size()));
  if (n <= 0)
    return n;
  std::vector<line_cutter::line> ended;
  lines.append({buffer.data(), static_cast<size_t>(n)}, ended);
  add_lines(*this, ended, now, output_bytes);
  return n;
}

bool launcher_command::drain_progress(const log_pump& logs) {
  auto n = read_progress(logs);
  auto size = 0;
  if (n > 0)
    ioctl(progress.get(), FIONREAD, &size);
  // Read what is buffered, plus once more to detect the end. Do not read on,
  // because a process may still be writing.
  for (ssize_t left = size; n > 0 && left >= 0; left -= n)
    n = read_progress(logs);
  return n != 0;
}

void launcher_command::end_progress() {
  std::vector<line_cutter::line> last;
  lines.finish(last);
  add_lines(*this, last);
  record.mutable_exited()->set_result(digest.last_result().text);
  record.mutable_exited()->set_result_lost(digest.last_result().lost);
}

} // namespace coppice
