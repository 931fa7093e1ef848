// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/connection.hpp"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include <atomic>
#include <utility>

namespace coppice::http {

namespace asio = boost::asio;

namespace {

/// Brings answers from any thread back to the thread of the server.
class posting_exchange : public exchange {
public:
  posting_exchange(std::shared_ptr<server_core> core,
                   std::weak_ptr<connection> to, uint64_t number)
    : core_(std::move(core)),
      to_(std::move(to)),
      number_(number) {
    // nop
  }

  ~posting_exchange() override {
    if (settled_)
      return;
    // Post instead of dispatch: parts from other threads may still be queued.
    asio::post(core_->io, [to = to_, n = number_] {
      if (auto x = to.lock())
        x->dropped(n);
    });
  }

  void respond(response x) override {
    settled_ = true;
    if (core_->io.get_executor().running_in_this_thread()) {
      if (auto to = to_.lock())
        to->respond(number_, std::move(x));
      return;
    }
    post([n = number_, x = std::move(x)](connection& to) mutable {
      to.respond(n, std::move(x));
    });
  }

  void open(response head) override {
    post([n = number_, head = std::move(head)](connection& to) mutable {
      to.open(n, std::move(head));
    });
  }

  void send(std::string part, listener done) override {
    asio::dispatch(core_->io, [to = to_, n = number_, part = std::move(part),
                               done = std::move(done)]() mutable {
      if (auto x = to.lock())
        x->send(n, std::move(part), std::move(done));
      else if (done)
        done(false);
    });
  }

  void close() override {
    settled_ = true;
    post([n = number_](connection& to) { to.finish(n); });
  }

  void receive(receiver got) override {
    asio::dispatch(core_->io, [core = core_, to = to_, n = number_,
                               got = std::move(got)]() mutable {
      if (auto x = to.lock())
        x->receive(n, std::move(got));
      else
        asio::post(core->io,
                   [got = std::move(got)] { got({{}, input::state::broken}); });
    });
  }

  bool is_open() const override {
    return !to_.expired();
  }

  void watch(std::function<void()> gone) override {
    asio::dispatch(core_->io,
                   [to = to_, n = number_, gone = std::move(gone)]() mutable {
                     if (auto x = to.lock())
                       x->watch(n, std::move(gone));
                     else
                       gone();
                   });
  }

  bool is_from_owner() override {
    auto x = to_.lock();
    return x && x->is_from_owner();
  }

  void guard(std::function<bool()> is_allowed) override {
    post([n = number_, f = std::move(is_allowed)](connection& to) mutable {
      to.guard(n, std::move(f));
    });
  }

  void run_at_server(std::function<void()> f) override {
    asio::post(core_->io, std::move(f));
  }

  void watch_server(std::function<void()> stops) override {
    post([n = number_, stops = std::move(stops)](connection& to) mutable {
      to.watch_server(n, std::move(stops));
    });
  }

private:
  /// Runs *f* on the server's thread, immediately if this is it: connections
  /// are used and destroyed only there.
  template <class F>
  void post(F f) {
    asio::dispatch(core_->io, [to = to_, f = std::move(f)]() mutable {
      if (auto x = to.lock())
        f(*x);
    });
  }

  std::shared_ptr<server_core> core_;
  std::weak_ptr<connection> to_;
  uint64_t number_;
  /// Whether it was answered or closed.
  std::atomic<bool> settled_ = false;
};

} // namespace

exchange_ptr make_exchange(std::shared_ptr<server_core> core,
                           std::weak_ptr<connection> x, uint64_t number) {
  return std::make_shared<posting_exchange>(std::move(core), std::move(x),
                                            number);
}

} // namespace coppice::http
