// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/channel_pump.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_frame_data = size_t{64} << 10;

/// Maximum number of unacknowledged bytes per channel and direction.
constexpr size_t channel_window = size_t{512} << 10;

bool would_block() {
  return errno == EAGAIN || errno == EINTR;
}

} // namespace

void channel_pump::add(uint32_t number, unique_fd from, unique_fd to) {
  channels_.insert_or_assign(number, channel{std::move(from), std::move(to)});
}

void channel_pump::add_socket(uint32_t number, unique_fd socket) {
  unique_fd copy{::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0)};
  if (!copy || ::fcntl(socket.get(), F_SETFL, O_NONBLOCK) != 0)
    return refuse(number);
  add(number, std::move(socket), std::move(copy));
  channels_.at(number).is_socket = true;
}

void channel_pump::refuse(uint32_t number) {
  auto x = frame_for(number);
  x.set_stops(true);
  frames_.send(x);
  x.set_ends(true);
  frames_.send(x);
}

void channel_pump::turn(
  int other, const std::function<void(const proto::AttachFrame&)>& on_frame) {
  std::vector<pollfd> fds{{frames_.bell(), POLLIN, 0}, {other, POLLIN, 0}};
  for (auto& [number, x] : channels_) {
    fds.push_back(
      {x.in_flight < channel_window ? x.from.get() : -1, POLLIN, 0});
    fds.push_back({x.pending.empty() ? -1 : x.to.get(), POLLOUT, 0});
  }
  if (frames_.is_closed() || ::poll(fds.data(), fds.size(), -1) < 0)
    return;
  for (auto at = fds.begin() + 2; auto& [number, x] : channels_) {
    if ((at++)->revents != 0)
      read(number, x);
    if ((at++)->revents != 0)
      write(number, x);
  }
  for (auto& x : frames_.take())
    if (!handle(x))
      on_frame(x);
  for (auto& [number, x] : channels_)
    if (x.to && x.has_end && x.pending.empty()) {
      if (x.is_socket)
        ::shutdown(x.to.get(), SHUT_WR);
      x.to.reset();
    }
  std::erase_if(channels_,
                [](auto& x) { return !x.second.from && !x.second.to; });
}

bool channel_pump::is_reading() const {
  return std::ranges::any_of(
    channels_, [](auto& x) { return static_cast<bool>(x.second.from); });
}

bool channel_pump::is_writing() const {
  return std::ranges::any_of(channels_,
                             [](auto& x) { return !x.second.pending.empty(); });
}

bool channel_pump::handle(const proto::AttachFrame& x) {
  if (!x.has_data() && !x.has_ends() && !x.has_stops() && !x.has_delivered())
    return false;
  auto found = channels_.find(x.channel());
  if (found == channels_.end())
    return true;
  auto& to = found->second;
  to.in_flight -= std::min<size_t>(to.in_flight, x.delivered());
  to.has_end |= x.has_ends();
  if (x.has_stops())
    to.from.reset();
  if (to.to)
    to.pending += x.data();
  if (to.pending.size() > 2 * channel_window)
    stop_writing(x.channel(), to); // The other end ignores the window.
  return true;
}

void channel_pump::read(uint32_t number, channel& x) {
  std::string data(max_frame_data, '\0');
  auto n = ::read(x.from.get(), data.data(), data.size());
  if (n < 0 && would_block())
    return;
  auto frame = frame_for(number);
  if (n > 0) {
    frame.set_data(data.data(), static_cast<size_t>(n));
    x.in_flight += static_cast<size_t>(n);
  } else {
    frame.set_ends(true);
    x.from.reset();
  }
  frames_.send(std::move(frame));
}

void channel_pump::write(uint32_t number, channel& x) {
  auto n = ::write(x.to.get(), x.pending.data(),
                   std::min(x.pending.size(), max_frame_data));
  if (n < 0 && would_block())
    return;
  if (n < 0) {
    if (errno != EPIPE)
      write_error_ = errno;
    return stop_writing(number, x);
  }
  x.pending.erase(0, static_cast<size_t>(n));
  x.unreported += static_cast<size_t>(n);
  if (x.unreported < max_frame_data)
    return;
  auto frame = frame_for(number);
  frame.set_delivered(static_cast<uint32_t>(std::exchange(x.unreported, 0)));
  frames_.send(std::move(frame));
}

void channel_pump::stop_writing(uint32_t number, channel& x) {
  x.to.reset();
  x.pending.clear();
  auto frame = frame_for(number);
  frame.set_stops(true);
  frames_.send(std::move(frame));
}

} // namespace coppice
