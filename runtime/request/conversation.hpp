// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/refusal.hpp"

#include <concepts>
#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace coppice {

/// A request whose refusal ends the conversation that awaits it.
struct granted {
  proto::Request request;
};

/// What a suspended conversation waits for, whatever the type of its answer.
struct conversation_state {
  const proto::Request& next() const noexcept {
    return inner ? inner->next() : request;
  }

  void on_reply(const proto::Reply& x) {
    if (inner) {
      inner->on_reply(x);
      if (!inner->is_done)
        return;
      inner = nullptr;
    } else if (auto refuse = std::exchange(on_refusal, {});
               refuse && x.has_error()) {
      return refuse(x);
    }
    reply = &x;
    frame.resume();
  }

  std::coroutine_handle<> frame;
  conversation_state* inner = nullptr;
  proto::Request request;
  std::function<void(const proto::Reply&)> on_refusal;
  const proto::Reply* reply = nullptr;
  bool is_done = false;
};

/// A coroutine that asks the cluster several things in turn. Does no I/O: its
/// owner sends `next` and passes on the reply, until it `is_done`. It runs to
/// its first request when it is called. Inside, `co_await` takes
///
/// - a request, and yields the reply, which is valid until the next request;
/// - `granted{request}`, the same, but a refusal becomes the answer;
/// - a `result`, and yields its value, or its error becomes the answer;
/// - another conversation, and yields its answer.
///
/// Take arguments by value, and hold no `table_view` across `co_await`.
template <class T>
class [[nodiscard]] conversation {
public:
  class promise_type;

  bool is_done() const noexcept {
    return promise_->is_done;
  }

  /// @pre `!is_done()`
  const proto::Request& next() const noexcept {
    return promise_->next();
  }

  /// @pre `!is_done()`
  void on_reply(const proto::Reply& x) {
    promise_->on_reply(x);
  }

  /// Returns the answer, or throws what the coroutine has thrown.
  /// @pre `is_done()`
  T& answer() const {
    if (promise_->thrown)
      std::rethrow_exception(promise_->thrown);
    return *promise_->answer;
  }

private:
  template <class>
  friend class conversation;

  struct destroy_frame {
    void operator()(promise_type* x) const {
      x->frame.destroy();
    }
  };

  explicit conversation(promise_type* x) : promise_(x) {}

  std::unique_ptr<promise_type, destroy_frame> promise_;
};

/// Suspends unless it *is_ready*, and then yields what *get* returns.
template <class F>
struct conversation_awaiter : std::suspend_always {
  bool await_ready() const noexcept {
    return is_ready;
  }

  decltype(auto) await_resume() {
    return get();
  }

  bool is_ready;
  F get;
};

template <class T>
class conversation<T>::promise_type : public conversation_state {
public:
  conversation get_return_object() {
    frame = std::coroutine_handle<promise_type>::from_promise(*this);
    return conversation{this};
  }

  std::suspend_never initial_suspend() noexcept {
    return {};
  }

  std::suspend_always final_suspend() noexcept {
    return {};
  }

  void return_value(T x) {
    answer.emplace(std::move(x));
    is_done = true;
  }

  void unhandled_exception() noexcept {
    thrown = std::current_exception();
    is_done = true;
  }

  auto await_transform(proto::Request x) {
    request = std::move(x);
    return awaiter(false, [this]() -> auto& { return *reply; });
  }

  auto await_transform(granted x) {
    on_refusal = [this](const proto::Reply& y) {
      if constexpr (std::same_as<T, proto::Reply>)
        return_value(y);
      else
        return_value(to_error(y.error()));
    };
    return await_transform(std::move(x.request));
  }

  template <class U>
  auto await_transform(result<U> x) {
    if constexpr (std::same_as<T, proto::Reply>) {
      if (!x)
        return_value(refusal(x.error()));
    } else if (!x) {
      return_value(x.error());
    }
    return awaiter(!is_done, [x = std::move(x)]() mutable -> U {
      return std::move(x).value();
    });
  }

  template <class U>
  auto await_transform(conversation<U> x) {
    inner = x.is_done() ? nullptr : x.promise_.get();
    return awaiter(!inner,
                   [x = std::move(x)]() -> U { return std::move(x.answer()); });
  }

  std::optional<T> answer;
  std::exception_ptr thrown;

private:
  template <class F>
  static conversation_awaiter<F> awaiter(bool is_ready, F get) {
    return {{}, is_ready, std::move(get)};
  }
};

} // namespace coppice
