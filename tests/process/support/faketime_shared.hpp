// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <unistd.h>

#include <random>
#include <stdexcept>
#include <string>

namespace coppice::test {

/// A semaphore that never blocks, and shared memory, for libfaketime.
///
/// By default, that library gives a keeper and its descendants one lock, which
/// each takes when it starts. If one is killed while it holds the lock, the
/// others hang. Clocks that only have an offset need no lock.
class faketime_shared {
public:
  faketime_shared() {
    const unique_fd memory{shm_open(name_.c_str(), O_RDWR | O_CREAT, 0600)};
    auto* semaphore = sem_open(name_.c_str(), O_CREAT, 0600, 1'000'000);
    if (semaphore == SEM_FAILED || ftruncate(memory.get(), 4'096) != 0)
      throw std::runtime_error{"cannot create files in /dev/shm"};
    sem_close(semaphore);
  }

  ~faketime_shared() {
    sem_unlink(name_.c_str());
    shm_unlink(name_.c_str());
  }

  faketime_shared(const faketime_shared&) = delete;
  faketime_shared& operator=(const faketime_shared&) = delete;

  /// Returns the value for the variable FAKETIME_SHARED.
  std::string names() const {
    return name_ + ' ' + name_;
  }

private:
  std::string name_ = "/coppice-test-" + std::to_string(std::random_device{}());
};

} // namespace coppice::test
