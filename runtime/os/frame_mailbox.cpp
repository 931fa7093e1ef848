// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/frame_mailbox.hpp"

#include <sys/eventfd.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

frame_mailbox::frame_mailbox(std::function<void()> on_send)
  : on_send_(std::move(on_send)),
    wake_event_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  // nop
}

void frame_mailbox::send(proto::AttachFrame x) {
  auto had_more = queues_.with([&](queues& all) {
    auto out = all.stream.has_unconfirmed();
    all.stream.send(std::move(x));
    return out;
  });
  if (!had_more)
    on_send_();
}

std::vector<proto::AttachFrame> frame_mailbox::take() {
  eventfd_t ignored = 0;
  ::eventfd_read(wake_event_fd_.get(), &ignored);
  return queues_.with(
    [](queues& all) { return std::exchange(all.arrived, {}); });
}

void frame_mailbox::receive(const proto::FrameBatch& x) {
  queues_.with([&](queues& all) {
    std::ranges::move(all.stream.receive(x), std::back_inserter(all.arrived));
  });
  if (!x.frames().empty())
    ring();
}

void frame_mailbox::post(proto::AttachFrame x) {
  queues_.with([&](queues& all) { all.arrived.push_back(std::move(x)); });
  ring();
}

proto::FrameBatch frame_mailbox::next_batch(bool with_frames) {
  return queues_.with([=](queues& all) {
    return with_frames ? all.stream.next_batch() : all.stream.receipt();
  });
}

bool frame_mailbox::has_unconfirmed() {
  return queues_.with([](queues& all) { return all.stream.has_unconfirmed(); });
}

void frame_mailbox::close() {
  is_closed_ = true;
  ring();
}

void frame_mailbox::ring() const {
  ::eventfd_write(wake_event_fd_.get(), 1);
}

} // namespace coppice
