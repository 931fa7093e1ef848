// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/launcher_channel.hpp"

#include "apps/launcher/launcher.hpp"
#include "runtime/os/journal.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

namespace coppice {

namespace {

/// Amount of unsent data above which news waits, so that a slow node does not
/// fill the memory. Small, because all other events queue behind it.
constexpr size_t outbox_limit = size_t{64} << 10;

} // namespace

std::vector<proto::LaunchRequest> launcher_channel::receive() {
  std::vector<proto::LaunchRequest> result;
  std::array<char, 65536> buffer;
  auto n = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (n < 0 && (errno == EAGAIN || errno == EINTR))
    return result;
  if (n <= 0) {
    socket_.reset();
    return result;
  }
  reader_.append({buffer.data(), static_cast<size_t>(n)});
  for (;;) {
    auto frame = reader_.next();
    if (frame && !frame.value())
      return result;
    proto::LaunchRequest x;
    if (!frame
        || !x.ParseFromArray(frame.value()->data(),
                             static_cast<int>(frame.value()->size()))) {
      distrust("the node sent a malformed message");
      return result;
    }
    result.push_back(std::move(x));
  }
}

void launcher_channel::send(const proto::LaunchEvent& x) {
  // All texts are bounded, so an event always fits a frame.
  if (connected())
    static_cast<void>(append_frame(outbox_, x));
}

void launcher_channel::flush() {
  while (connected() && sent_ < outbox_.size()) {
    auto n = ::send(socket_.get(), outbox_.data() + sent_,
                    outbox_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n < 0 && errno == EAGAIN)
      break;
    // The node is gone, but its last requests must still be read.
    if (n < 0 && errno != EINTR)
      sent_ = outbox_.size();
    sent_ += n > 0 ? static_cast<size_t>(n) : 0;
  }
  // Rarely, so that a large outbox is not moved for each small write.
  if (sent_ == outbox_.size() || sent_ > outbox_limit / 4) {
    outbox_.erase(0, sent_);
    sent_ = 0;
  }
}

void launcher_channel::distrust(const char* why) {
  log::print(log::level::error, fmt::format("{}: {}", launcher_name, why));
  is_distrusted_ = true;
  socket_.reset();
}

short launcher_channel::poll_events() const noexcept {
  return static_cast<short>(POLLIN | (outbox_.empty() ? 0 : POLLOUT));
}

bool launcher_channel::is_congested() const noexcept {
  return outbox_.size() - sent_ > outbox_limit;
}

} // namespace coppice
