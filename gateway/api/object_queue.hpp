// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/conversation_stream.hpp"
#include "runtime/files/file_object.hpp"

#include <cstddef>
#include <deque>
#include <string>
#include <utility>

namespace coppice::api {

/// Reads objects of the file store in order, and verifies them. One request
/// reads as many as fit into its reply.
class object_queue {
public:
  /// @param begun The step of a download that has begun, and therefore retries.
  explicit object_queue(stream::step* begun = nullptr) : begun_(begun) {}

  void push(std::string id) {
    unread_.push_back(std::move(id));
  }

  /// Returns the data of the next object.
  /// @pre More objects were pushed than popped.
  conversation<result<std::string>> pop();

  /// Like `pop`, for a tree or a page.
  template <class Message>
  conversation<result<Message>> pop_as() {
    auto id = ready_.empty() ? unread_.front() : ready_.front().id();
    Message out;
    if (!out.ParseFromString(co_await co_await pop()))
      co_return object_is_damaged(id);
    co_return out;
  }

private:
  proto::Request next_request() const;

  /// Takes the leading objects of a reply, up to the first incomplete one.
  result<> take(const proto::ReadFilesReply& x);

  stream::step* begun_;
  std::deque<proto::FileObject> ready_;
  std::deque<std::string> unread_;

  /// What has arrived of the first object in *unread_*.
  std::string partial_;

  /// How many objects to ask for: about twice as many as the last reply had.
  size_t window_ = 64;
};

} // namespace coppice::api
