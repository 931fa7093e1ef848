// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// ThreadSanitizer of clang 14 does not intercept `pthread_mutex_clocklock`, so
// it believes that a locked `std::timed_mutex` is unlocked. This replacement
// polls with `pthread_mutex_trylock`, which is intercepted.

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
