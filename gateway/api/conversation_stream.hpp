// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/request/conversation.hpp"

#include <memory>
#include <utility>

namespace coppice::api {

/// Writes what to send before each request into a `stream::step`. Its error is
/// the answer, or cuts off an answer that has begun.
using answering = conversation<result<>>;

class conversation_stream : public stream {
public:
  template <class... Ts>
  explicit conversation_stream(answering (*f)(step&, Ts...), auto&&... xs)
    : steps_(f(out_, std::forward<decltype(xs)>(xs)...)) {}

  proto::Request next() override {
    return steps_.next();
  }

  step on_reply(const proto::Reply& x) override {
    steps_.on_reply(x);
    has_begun_ = has_begun_ || out_.head;
    out_.ends = steps_.is_done();
    if (out_.ends && !steps_.answer() && has_begun_)
      out_.cut = true;
    else if (out_.ends && !steps_.answer())
      out_.head = http::problem(steps_.answer().error());
    return std::exchange(out_, {});
  }

private:
  step out_;
  bool has_begun_ = false;
  answering steps_;
};

/// Returns a stream that runs `f(step, xs...)`.
/// @pre *f* asks at least once.
stream_ptr stream_of(auto f, auto... xs) {
  return std::make_unique<conversation_stream>(f, std::move(xs)...);
}

} // namespace coppice::api
