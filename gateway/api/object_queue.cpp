// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/object_queue.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ranges>

namespace coppice::api {

namespace {

/// Enough retries for a download to survive a change of leader.
constexpr int max_download_failures = 20;

constexpr auto download_retry_delay = std::chrono::milliseconds{500};

} // namespace

conversation<result<std::string>> object_queue::pop() {
  for (auto failures = 0; ready_.empty();) {
    auto& reply = co_await next_request();
    if (reply.has_error()) {
      auto why = to_error(reply.error());
      if (!begun_ || why.code == ec::not_found
          || ++failures == max_download_failures)
        co_return why;
      begun_->pause = download_retry_delay;
      continue;
    }
    failures = 0;
    if (auto okay = take(reply.read_files()); !okay)
      co_return okay.error();
  }
  auto data = std::move(*ready_.front().mutable_data());
  ready_.pop_front();
  co_return std::move(data);
}

proto::Request object_queue::next_request() const {
  proto::Request out;
  auto& wanted = *out.mutable_read_files();
  wanted.set_knows_patches(true); // For 0.14.
  for (auto& id : unread_ | std::views::take(window_))
    wanted.add_ranges()->set_id(id);
  wanted.mutable_ranges(0)->set_offset(static_cast<uint32_t>(partial_.size()));
  return out;
}

result<> object_queue::take(const proto::ReadFilesReply& x) {
  if (std::cmp_not_equal(x.objects_size(), std::min(window_, unread_.size())))
    return object_is_damaged(unread_.front());
  for (auto& object : x.objects()) {
    partial_ += object.data();
    // The first range always fits in the reply, so without data it is lost.
    auto is_lost = ready_.empty() && object.data().empty();
    if (partial_.size() < object.size() && !is_lost)
      break;
    if (!is_intact(unread_.front(), partial_))
      return object_is_damaged(unread_.front());
    auto& whole = ready_.emplace_back();
    whole.set_id(std::move(unread_.front()));
    whole.set_data(std::exchange(partial_, {}));
    unread_.pop_front();
  }
  window_ = std::min(2 * ready_.size() + 1, max_message_objects);
  return ok();
}

} // namespace coppice::api
