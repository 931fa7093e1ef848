// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Preloaded into a node to inject disk faults for files below $BAD_DISK. The
// file $BAD_DISK.mode selects the fault. "eio": syncs fail. "slow": syncs take
// 200 ms. "hang": syncs block until the mode changes. "rofs": syncs and mkdir
// fail with EROFS.

#define _GNU_SOURCE // NOLINT(bugprone-reserved-identifier)

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/// Returns the first letter of the fault mode for `path`, or 0 for none.
static char mode_of(const char* path) {
  const char* dir = getenv("BAD_DISK");
  char name[PATH_MAX];
  char mode = 0;
  if (!dir || strncmp(path, dir, strlen(dir)) != 0 || path[strlen(dir)] != '/')
    return 0;
  snprintf(name, sizeof name, "%s.mode", dir);
  int fd = open(name, O_RDONLY | O_CLOEXEC);
  if (fd >= 0 && read(fd, &mode, 1) != 1)
    mode = 0;
  if (fd >= 0)
    close(fd);
  return mode;
}

static int sync_with_fault(long call, int fd) {
  char link[40];
  char path[PATH_MAX] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  char mode = 0;
  if (readlink(link, path, sizeof path - 1) > 0)
    mode = mode_of(path);
  for (; mode == 'h'; mode = mode_of(path))
    usleep(100000);
  if (mode == 's')
    usleep(200000);
  if (mode != 'e' && mode != 'r')
    return (int)syscall(call, fd);
  errno = mode == 'e' ? EIO : EROFS;
  return -1;
}

int fsync(int fd) {
  return sync_with_fault(SYS_fsync, fd);
}

int fdatasync(int fd) {
  return sync_with_fault(SYS_fdatasync, fd);
}

int mkdir(const char* path, mode_t mode) {
  if (mode_of(path) != 'r' || access(path, F_OK) == 0)
    return mkdirat(AT_FDCWD, path, mode);
  errno = EROFS;
  return -1;
}
