// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/output_watch.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/output/output_end.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace coppice {

namespace {

constexpr std::chrono::seconds output_report_interval{1};

/// The report interval after `reports_before_slowdown` consecutive reports.
constexpr std::chrono::seconds slow_output_report_interval{5};
constexpr uint32_t reports_before_slowdown = 60;

uint64_t size_of_output(const std::filesystem::path& file) {
  struct stat info{};
  return ::stat(file.c_str(), &info) == 0 ? static_cast<uint64_t>(info.st_size)
                                          : 0;
}

} // namespace

std::optional<proto::OutputEnd> output_watch::news(time_point now) {
  if (now < next_check_at_)
    return std::nullopt;
  if (size_of_output(file_) == size_) {
    streak_ = 0;
    return std::nullopt;
  }
  next_check_at_
    = now
      + (++streak_ < reports_before_slowdown ? output_report_interval
                                             : slow_output_report_interval);
  auto out = read();
  size_ = out.size();
  return out;
}

int64_t output_watch::written_ms() const {
  struct stat info{};
  ::stat(file_.c_str(), &info);
  return info.st_mtim.tv_sec * 1'000 + info.st_mtim.tv_nsec / 1'000'000;
}

proto::OutputEnd output_watch::read() const {
  proto::OutputEnd out;
  auto size = size_of_output(file_);
  if (size == 0)
    return out;
  unique_fd fd{::open(file_.c_str(), O_RDONLY | O_CLOEXEC)};
  std::string data(std::min<uint64_t>(size, max_output_end), '\0');
  auto got = ::pread(fd.get(), data.data(), data.size(),
                     static_cast<off_t>(size - data.size()));
  out.set_size(size);
  if (got != static_cast<ssize_t>(data.size()))
    return out;
  if (secrets_)
    secrets_->mask(data, fd.get(), size - data.size());
  out.set_line(error_summary_line(data));
  out.set_data(std::move(data));
  return out;
}

} // namespace coppice
