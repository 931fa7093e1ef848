// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client_link.hpp"

#include "actors/links/guarded_scribe.hpp"
#include "actors/links/middleman.hpp"

#include <poll.h>
#include <sys/eventfd.h>

#include <array>
#include <utility>

namespace coppice {

namespace {

/// Returns whether a socket is still usable after a step with outcome *x*.
result<> check_still_open(tls::progress x) {
  if (x == tls::progress::closed || x == tls::progress::failed)
    return error{ec::unreachable, "the program there is not a Coppice "
                                  "manager, or it just stopped"};
  return ok();
}

} // namespace

client_link::client_link(tls::link line, std::unique_ptr<link_codec> codec,
                         std::string address)
  : line_(std::move(line)),
    address_(std::move(address)),
    wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
    codec_(std::move(codec)) {
  line_.io.read_ahead();
}

result<std::unique_ptr<client_link>>
client_link::open(tls::link line, std::unique_ptr<link_codec> codec,
                  std::string address, tls::deadline end) {
  std::unique_ptr<client_link> out{
    new client_link{std::move(line), std::move(codec), std::move(address)}};
  while (!out->codec_->is_ready()) {
    COPPICE_TRY(out->write());
    out->await_work();
    COPPICE_TRY(out->read());
    if (!out->codec_->is_ready() && tls::deadline::clock::now() >= end)
      return error{ec::unreachable,
                   "something is listening there, but does not answer"};
  }
  out->thread_ = std::thread{&client_link::run, out.get()};
  return out;
}

client_link::~client_link() {
  if (!thread_.joinable())
    return;
  {
    std::lock_guard guard{mutex_};
    is_closed_ = true;
  }
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

std::future<result<proto::Reply>> client_link::send(const proto::Request& x) {
  std::promise<result<proto::Reply>> answer;
  auto out = answer.get_future();
  {
    std::lock_guard guard{mutex_};
    auto number = ++last_request_number_;
    if (auto queued = is_closed_ ? result<>{lost()}
                                 : codec_->send(number, x, net::link_time()))
      open_.emplace(number, std::move(answer));
    else
      answer.set_value(queued.error());
  }
  ::eventfd_write(wake_.get(), 1);
  return out;
}

void client_link::run() {
  // Read before checking the timeout: this process may have been suspended.
  while (read() && write()
         && tls::deadline::clock::now() - heard_ < net::liveness{}.timeout)
    await_work();
  std::lock_guard guard{mutex_};
  is_closed_ = true;
  for (auto& [number, answer] : std::exchange(open_, {}))
    answer.set_value(lost());
}

void client_link::await_work() {
  short events = written_ < output_.size() ? POLLIN | POLLOUT : POLLIN;
  std::array<pollfd, 2> fds{
    {{line_.socket.get(), events, 0}, {wake_.get(), POLLIN, 0}}};
  ::poll(fds.data(), fds.size(), 250);
  if (eventfd_t ignored = 0; fds[1].revents != 0)
    ::eventfd_read(wake_.get(), &ignored);
}

result<> client_link::write() {
  for (size_t n = 0;; written_ += std::exchange(n, 0)) {
    std::unique_lock guard{mutex_};
    if (is_closed_)
      return lost();
    if (written_ == output_.size()) {
      output_ = codec_->take_output(net::link_time());
      written_ = 0;
    }
    guard.unlock();
    if (output_.empty())
      return ok();
    auto state
      = line_.io.write(output_.data() + written_, output_.size() - written_, n);
    if (state != tls::progress::done)
      return check_still_open(state);
  }
}

result<> client_link::read() {
  std::array<char, 16'384> bytes;
  for (std::vector<link_codec::answer> answers;; answers.clear()) {
    size_t n = 0;
    auto state = line_.io.read(bytes.data(), bytes.size(), n);
    if (state != tls::progress::done)
      return check_still_open(state);
    heard_ = tls::deadline::clock::now();
    std::lock_guard guard{mutex_};
    auto okay = codec_->receive({bytes.data(), n}, net::link_time(), answers);
    for (auto& [number, reply] : answers)
      if (auto x = open_.extract(number))
        x.mapped().set_value(std::move(reply));
    if (!okay)
      return okay;
  }
}

error client_link::lost() const {
  return {ec::unreachable,
          "no cluster reached at " + address_ + ": the connection was lost"};
}

} // namespace coppice
