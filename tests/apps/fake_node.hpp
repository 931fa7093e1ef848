// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/middleman.hpp"
#include "actors/messages.hpp"
#include "storage/tables/formats.hpp"
#include "tests/support/publish.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/io/middleman.hpp>
#include <caf/logger.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace coppice::test {

/// Returns the answer of a manager; `nullopt` if it never answers.
using fake_answer
  = std::function<std::optional<proto::Reply>(const proto::Request&)>;

/// Returns *answer*, except for the client's check of the manager's release.
inline fake_answer of_this_release(fake_answer answer) {
  return [answer](const proto::Request& x) -> std::optional<proto::Reply> {
    if (!x.has_managers() || !x.stale())
      return answer(x);
    proto::Reply reply;
    reply.mutable_managers()->set_format(oldest_served_format);
    return reply;
  };
}

/// The actor of a fake node.
inline api_actor::behavior_type fake_api(api_actor::pointer self,
                                         fake_answer answer) {
  return {[self, answer](const proto::Request& x) -> caf::result<proto::Reply> {
    if (auto reply = answer(x))
      return std::move(*reply);
    // CAF never answers for a promise that was dropped.
    return self->make_response_promise<proto::Reply>();
  }};
}

/// A manager in its own actor system, reached over TCP. It ends like a killed
/// process: its connections close without a message.
class fake_node {
public:
  /// @param port 0 picks a free one.
  explicit fake_node(fake_answer answer, uint16_t port = 0,
                     const std::string& protocol = app_identifier) {
    config_.add_message_types<caf::id_block::coppice>();
    config_.load<caf::io::middleman>();
    config_.set("scheduler.max-threads", 2);
    // The default policy keeps idle threads busy looking for work to steal.
    config_.set("scheduler.policy", caf::atom("sharing"));
    net::configure(config_, {});
    config_.set("middleman.app-identifiers",
                std::vector<std::string>{protocol});
    system_ = std::make_unique<caf::actor_system>(config_);
    api_ = system_->spawn(fake_api, std::move(answer));
    auto bound
      = test::publish(*system_, caf::actor_cast<caf::strong_actor_ptr>(api_),
                      system_->message_types(api_), "127.0.0.1", port);
    if (!bound)
      throw std::runtime_error("cannot publish");
    port_ = *bound;
    // This thread holds a reference to the system's logger. If another thread
    // destroyed the node, it would wait for that reference for ever.
    caf::logger::set_current_actor_system(nullptr);
  }

  ~fake_node() {
    // Closes the port first, so that no client reconnects to a dying actor.
    system_->middleman().unpublish(api_, port_);
    caf::anon_send_exit(api_, caf::exit_reason::kill);
    api_ = nullptr;
  }

  fake_node(const fake_node&) = delete;

  fake_node& operator=(const fake_node&) = delete;

  uint16_t port() const {
    return port_;
  }

  caf::actor_system& system() {
    return *system_;
  }

private:
  caf::actor_system_config config_;
  std::unique_ptr<caf::actor_system> system_;
  api_actor api_;
  uint16_t port_ = 0;
};

/// A one-time event that another thread can wait for.
class event {
public:
  void set() {
    std::lock_guard guard{mutex_};
    happened_ = true;
    condition_.notify_all();
  }

  void wait() {
    std::unique_lock guard{mutex_};
    condition_.wait(guard, [this] { return happened_; });
  }

private:
  std::mutex mutex_;
  std::condition_variable condition_;
  bool happened_ = false;
};

} // namespace coppice::test
