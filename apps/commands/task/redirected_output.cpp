// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/redirected_output.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <iostream>

namespace coppice {

namespace {

struct stat status_of_stream(int fd) {
  struct stat out{};
  ::fstat(fd, &out);
  return out;
}

} // namespace

bool has_merged_streams() {
  auto output = status_of_stream(STDOUT_FILENO);
  auto errors = status_of_stream(STDERR_FILENO);
  return output.st_dev == errors.st_dev && output.st_ino == errors.st_ino;
}

redirected_output::redirected_output(std::ostream& output, std::ostream& errors)
  : output_(output),
    errors_(errors),
    error_buffer_(errors.rdbuf()) {
  if (holds_result() && has_merged_streams())
    errors_.rdbuf(this);
}

redirected_output::~redirected_output() {
  errors_.rdbuf(error_buffer_);
}

bool redirected_output::holds_result() const {
  return &output_ == &std::cout
         && !S_ISCHR(status_of_stream(STDOUT_FILENO).st_mode);
}

void redirected_output::write(std::string_view data) {
  if (!start_) {
    start_ = status_of_stream(STDOUT_FILENO).st_size;
    written_ = 0;
    notes_.clear();
  }
  output_ << data << std::flush;
  written_ += std::ssize(data);
}

bool redirected_output::take_back(uint64_t kept) {
  if (!start_)
    return true;
  auto data = static_cast<off_t>(kept);
  auto cut = *start_ + data;
  auto end = *start_ + written_;
  for (auto [at, size] : notes_) {
    cut += at < data ? size : 0;
    end += size;
  }
  written_ = data;
  notes_.erase(notes_.lower_bound(data), notes_.end());
  if (kept == 0)
    commit();
  auto file = status_of_stream(STDOUT_FILENO);
  return S_ISREG(file.st_mode) && file.st_size == end
         && ::lseek(STDOUT_FILENO, 0, SEEK_CUR) == file.st_size
         && ::ftruncate(STDOUT_FILENO, cut) == 0
         && ::lseek(STDOUT_FILENO, cut, SEEK_SET) == cut;
}

std::streamsize redirected_output::xsputn(const char* data,
                                          std::streamsize size) {
  auto n = error_buffer_->sputn(data, size);
  error_buffer_->pubsync();
  notes_[written_] += n;
  return n;
}

redirected_output::int_type redirected_output::overflow(int_type x) {
  auto c = traits_type::to_char_type(x);
  return x == traits_type::eof() || xsputn(&c, 1) == 1 ? traits_type::not_eof(x)
                                                       : traits_type::eof();
}

} // namespace coppice
