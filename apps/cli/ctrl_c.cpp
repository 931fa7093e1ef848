// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/ctrl_c.hpp"

#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

std::atomic<bool> has_ctrl_c = false;

std::atomic<const char*> ctrl_c_notice = "";

void note_ctrl_c(int) {
  auto before = errno;
  has_ctrl_c = true;
  const char* text = ctrl_c_notice;
  [[maybe_unused]] auto n = ::write(STDERR_FILENO, text, std::strlen(text));
  errno = before;
}

} // namespace

deferred_ctrl_c::deferred_ctrl_c(const char* notice) {
  has_ctrl_c = false;
  ctrl_c_notice = notice;
  sigaction(SIGINT, nullptr, &previous_action_);
  // Shells start background commands with SIGINT ignored; keep it ignored.
  if (previous_action_.sa_handler == SIG_IGN)
    return;
  struct sigaction once{};
  once.sa_handler = note_ctrl_c;
  once.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
  sigaction(SIGINT, &once, nullptr);
}

deferred_ctrl_c::~deferred_ctrl_c() {
  sigaction(SIGINT, &previous_action_, nullptr);
  if (has_ctrl_c)
    std::raise(SIGINT);
}

bool deferred_ctrl_c::was_pressed() {
  return has_ctrl_c;
}

} // namespace coppice
