// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/output_watch.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/task/output_end.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace coppice {

namespace {

constexpr std::chrono::seconds news_pause{1};

/// The pause after a streak of this length.
constexpr std::chrono::seconds long_news_pause{5};
constexpr uint32_t long_streak = 60;

uint64_t size_of_output(const std::filesystem::path& file) {
  struct stat facts {};
  return ::stat(file.c_str(), &facts) == 0
           ? static_cast<uint64_t>(facts.st_size)
           : 0;
}

} // namespace

std::optional<proto::OutputEnd> output_watch::news(time_point now) {
  if (now < due_)
    return std::nullopt;
  if (size_of_output(file_) == size_) {
    streak_ = 0;
    return std::nullopt;
  }
  due_ = now + (++streak_ < long_streak ? news_pause : long_news_pause);
  auto out = read();
  size_ = out.size();
  return out;
}

int64_t output_watch::written_ms() const {
  struct stat facts {};
  ::stat(file_.c_str(), &facts);
  return facts.st_mtim.tv_sec * 1'000 + facts.st_mtim.tv_nsec / 1'000'000;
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
  out.set_line(telling_line(data));
  out.set_data(std::move(data));
  return out;
}

} // namespace coppice
