// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node.hpp"

#include "actors/links/middleman.hpp"
#include "actors/messages.hpp"
#include "actors/node/node_actors.hpp"
#include "actors/node/node_scheduler.hpp"
#include "config/node/values.hpp"
#include "runtime/os/crash_report.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/supervise/restart_backoff.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/io/middleman.hpp>

#include <csignal>
#include <cstdlib>
#include <thread>
#include <utility>

namespace coppice {

namespace {

struct system_config : caf::actor_system_config {
  explicit system_config(const node_config& x) {
    add_message_types<caf::id_block::coppice>();
    net::configure(*this, {x.net.heartbeat, x.net.timeout});
    load<caf::io::middleman>();
    use_node_scheduler(*this);
  }
};

/// Waits for SIGTERM or SIGINT.
void await_signal(const sigset_t& signals) {
  auto signal = 0;
  while (sigwait(&signals, &signal) != 0)
    ; // EINTR
}

} // namespace

int run_node(const node_config& config, node_start start, node_code code) {
  // Before any thread exists, so that all threads leave these to `sigwait`.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  log::init(to_string(config.log.level), config.node.id);
  start.abort = [](const std::string& why) {
    report_exit(why);
    std::_Exit(node_exit::gave_up);
  };
  system_config cfg{config};
  caf::actor_system sys{cfg};
  auto parts = make_node_actors(sys, config, std::move(start), std::move(code));
  auto end = parts->start();
  if (!end) {
    await_signal(signals);
    end = parts->failure();
  }
  if (*end == node_exit::gave_up)
    std::_Exit(*end); // What is durable is durable; the rest is in doubt.
  // An actor that does not stop must not keep the node from restarting.
  run_in_own_thread([patience = config.keeper.stop_timeout] {
    std::this_thread::sleep_for(patience);
    log::error("the node did not stop in time, so its process exits now");
    std::_Exit(node_exit::gave_up);
  });
  log::info("node {} is stopping", config.node.id);
  parts->stop();
  log::info("node {} has stopped", config.node.id);
  // Everything is durable, and ending the actor system would wait for peers.
  std::_Exit(*end);
}

} // namespace coppice
