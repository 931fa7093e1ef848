// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper_notify.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <string_view>

namespace coppice {

void notify_service_manager(const char* state) {
  auto* name = std::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (!name || std::strlen(name) >= sizeof(address.sun_path))
    return;
  auto path = std::string_view{name};
  path.copy(address.sun_path, path.size());
  // '@' stands for the zero byte of an abstract address.
  if (path.starts_with('@'))
    address.sun_path[0] = '\0';
  auto size = offsetof(sockaddr_un, sun_path) + path.size();
  unique_fd fd{socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  // A service manager that does not read must not block the node.
  timeval longest{1, 0};
  setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &longest, sizeof(longest));
  // Nothing could be done about a failure.
  static_cast<void>(sendto(fd.get(), state, std::strlen(state), MSG_NOSIGNAL,
                           reinterpret_cast<sockaddr*>(&address),
                           static_cast<socklen_t>(size)));
}

signs_of_life::signs_of_life() {
  auto text = std::string_view{};
  if (auto* value = std::getenv("WATCHDOG_USEC"))
    text = value;
  auto limit = leading_number<int64_t>(text).value_or(0);
  // Half of the limit, as sd_watchdog_enabled(3) recommends.
  if (limit > 0)
    interval_ = std::chrono::microseconds{limit / 2};
}

signs_of_life::time_point signs_of_life::give(time_point deadline) {
  if (!interval_)
    return deadline;
  if (auto now = std::chrono::steady_clock::now(); now >= next_) {
    notify_service_manager("WATCHDOG=1");
    next_ = now + *interval_;
  }
  return std::min(deadline, next_);
}

} // namespace coppice
