// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// ThreadSanitizer of clang 14 does not see `pthread_mutex_clocklock`, and so
// takes a `std::timed_mutex` for unlocked. This one uses a call that it sees.

#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>
#include <tuple>

extern "C" int pthread_mutex_clocklock(pthread_mutex_t* mutex, clockid_t clock,
                                       const timespec* end) noexcept {
  for (timespec now{};; ::usleep(100)) {
    if (auto code = ::pthread_mutex_trylock(mutex); code != EBUSY)
      return code;
    ::clock_gettime(clock, &now);
    if (std::tie(now.tv_sec, now.tv_nsec)
        >= std::tie(end->tv_sec, end->tv_nsec))
      return ETIMEDOUT;
  }
}
