// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Replaces the functions with which libc and libstdc++ start threads, wait and
// read the time. The linker prefers these definitions, also for calls from CAF
// and LMDB.

#include "tests/simulation/os/clocks.hpp"
#include "tests/simulation/os/fibers.hpp"

#include <pthread.h>

#include <cerrno>
#include <deque>
#include <future>

namespace {

using namespace coppice::sim;

/// Whether each thread has ended; its id is its index plus one.
std::deque<bool> thread_ends;

/// A lock is contended only if its owner waits for something, which is rare.
int lock_by_polling(auto try_lock, auto* lock, duration deadline = never) {
  auto code = try_lock(lock);
  for (; code == EBUSY && now() < deadline; code = try_lock(lock))
    sleep_for(1ms);
  return code == EBUSY ? ETIMEDOUT : code;
}

int wait_unlocked(pthread_cond_t* x, pthread_mutex_t* lock, duration deadline) {
  pthread_mutex_unlock(lock);
  auto is_notified = wait(x, deadline);
  pthread_mutex_lock(lock);
  return is_notified ? 0 : ETIMEDOUT;
}

} // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* out) noexcept {
  *out = to_timespec(start_of(clock) + now());
  return 0;
}

int nanosleep(const timespec* time, timespec*) {
  sleep_for(to_duration(*time));
  return 0;
}

int pthread_create(pthread_t* id, const pthread_attr_t*, void* (*f)(void*),
                   void* argument) noexcept {
  auto& has_ended = thread_ends.emplace_back(false);
  *id = thread_ends.size();
  spawn(this_process(), [f, argument, &has_ended] {
    f(argument);
    has_ended = true;
    notify(&has_ended);
  });
  return 0;
}

int pthread_join(pthread_t id, void**) {
  if (auto& has_ended = thread_ends.at(id - 1); !has_ended)
    wait(&has_ended);
  return 0;
}

int pthread_detach(pthread_t) noexcept {
  return 0;
}

int pthread_once(pthread_once_t* state, void (*f)()) {
  enum : uint8_t { fresh = PTHREAD_ONCE_INIT, running, done };
  if (*state == fresh) {
    *state = running;
    f();
    *state = done;
  }
  while (*state != done)
    sleep_for(1ms);
  return 0;
}

int pthread_mutex_lock(pthread_mutex_t* x) noexcept {
  return lock_by_polling(pthread_mutex_trylock, x);
}

int pthread_mutex_clocklock(pthread_mutex_t* x, clockid_t clock,
                            const timespec* end) noexcept {
  return lock_by_polling(pthread_mutex_trylock, x,
                         to_duration(*end) - start_of(clock));
}

int pthread_mutex_timedlock(pthread_mutex_t* x, const timespec* end) noexcept {
  return pthread_mutex_clocklock(x, CLOCK_REALTIME, end);
}

int pthread_rwlock_rdlock(pthread_rwlock_t* x) noexcept {
  return lock_by_polling(pthread_rwlock_tryrdlock, x);
}

int pthread_rwlock_wrlock(pthread_rwlock_t* x) noexcept {
  return lock_by_polling(pthread_rwlock_trywrlock, x);
}

int pthread_cond_wait(pthread_cond_t* x, pthread_mutex_t* lock) {
  return wait_unlocked(x, lock, never);
}

int pthread_cond_clockwait(pthread_cond_t* x, pthread_mutex_t* lock,
                           clockid_t clock, const timespec* end) {
  return wait_unlocked(x, lock, to_duration(*end) - start_of(clock));
}

int pthread_cond_timedwait(pthread_cond_t* x, pthread_mutex_t* lock,
                           const timespec* end) {
  return pthread_cond_clockwait(x, lock, CLOCK_REALTIME, end);
}

int pthread_cond_signal(pthread_cond_t* x) noexcept {
  notify_one(x);
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t* x) noexcept {
  notify(x);
  return 0;
}

} // extern "C"

// Futures bypass libc.

bool std::__atomic_futex_unsigned_base::_M_futex_wait_until(
  unsigned* x, unsigned value, bool has_end, chrono::seconds end,
  chrono::nanoseconds rest) {
  return *x != value
         || wait(x, has_end ? end + rest - start_of(CLOCK_REALTIME) : never);
}

bool std::__atomic_futex_unsigned_base::_M_futex_wait_until_steady(
  unsigned* x, unsigned value, bool has_end, chrono::seconds end,
  chrono::nanoseconds rest) {
  return *x != value
         || wait(x, has_end ? end + rest - start_of(CLOCK_MONOTONIC) : never);
}

void std::__atomic_futex_unsigned_base::_M_futex_notify_all(unsigned* x) {
  notify(x);
}
