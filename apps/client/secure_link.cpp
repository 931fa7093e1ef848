// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/secure_link.hpp"

#include "actors/links/guarded_scribe.hpp"
#include "actors/links/middleman.hpp"
#include "proto/client.pb.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <array>
#include <utility>

namespace coppice {

secure_link::secure_link(tls::link line, std::string address)
  : line_(std::move(line)),
    address_(std::move(address)),
    wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
    thread_([this] { run(); }) {
  // nop
}

secure_link::~secure_link() {
  {
    std::lock_guard guard{mutex_};
    is_closed_ = true;
  }
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

void secure_link::send(const link_sending_ptr& x) {
  proto::ClientFrame frame;
  *frame.mutable_request() = *x->request;
  std::lock_guard guard{mutex_};
  frame.set_number(++last_request_number_);
  if (auto queued = is_closed_
                      ? result<>{lost()}
                      : frames_.send(std::move(frame), net::link_time());
      !queued)
    return x->answer.set_value(queued.error());
  open_.emplace(last_request_number_, x);
  ::eventfd_write(wake_.get(), 1);
}

void secure_link::run() {
  line_.io.read_ahead();
  // Read before checking the timeout: this process may have been suspended.
  while (read() && write()
         && tls::deadline::clock::now() - heard_ < net::liveness{}.timeout) {
    short events = written_ < output_.size() ? POLLIN | POLLOUT : POLLIN;
    std::array<pollfd, 2> fds{
      {{line_.socket.get(), events, 0}, {wake_.get(), POLLIN, 0}}};
    ::poll(fds.data(), fds.size(), 250);
    if (eventfd_t ignored = 0; fds[1].revents != 0)
      ::eventfd_read(wake_.get(), &ignored);
  }
  std::lock_guard guard{mutex_};
  is_closed_ = true;
  for (auto& [number, x] : std::exchange(open_, {}))
    x->answer.set_value(lost());
}

bool secure_link::write() {
  for (size_t n = 0;; written_ += std::exchange(n, 0)) {
    std::unique_lock guard{mutex_};
    if (is_closed_)
      return false;
    if (written_ == output_.size()) {
      output_ = std::exchange(frames_.output, {});
      written_ = 0;
    }
    guard.unlock();
    if (output_.empty())
      return true;
    auto state
      = line_.io.write(output_.data() + written_, output_.size() - written_, n);
    if (state != tls::progress::done)
      return state != tls::progress::closed && state != tls::progress::failed;
  }
}

bool secure_link::read() {
  std::array<char, 16'384> bytes;
  size_t n = 0;
  auto state = tls::progress::done;
  while ((state = line_.io.read(bytes.data(), bytes.size(), n))
         == tls::progress::done) {
    heard_ = tls::deadline::clock::now();
    std::lock_guard guard{mutex_};
    frames_.input.append({bytes.data(), n});
    for (auto next = frames_.next(net::link_time()); !next || next.value();
         next = frames_.next(net::link_time())) {
      if (!next)
        return false;
      auto& frame = *next.value();
      if (auto x = open_.extract(frame.number()))
        x.mapped()->answer.set_value(std::move(*frame.mutable_reply()));
    }
  }
  return state != tls::progress::closed && state != tls::progress::failed;
}

error secure_link::lost() const {
  return {ec::unreachable,
          "no cluster reached at " + address_ + ": the connection was lost"};
}

} // namespace coppice
