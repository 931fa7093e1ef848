// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/machine.hpp"

#include "actors/node/node_actors.hpp"
#include "config/node/data_folder.hpp"
#include "runtime/supervise/restart_backoff.hpp"
#include "tests/simulation/actor_system.hpp"
#include "tests/simulation/trace.hpp"

#include <caf/actor_system.hpp>

namespace coppice::sim {

machine::machine(network& net, ledger& book, node_config config)
  : net_(net),
    book_(book),
    config_(std::move(config)),
    keeper_(make_process(name())),
    launcher_(book, keeper_) {
  keeper_.clock_offset = percent(70) ? 0s : between(-2s, 2s);
}

void machine::start() {
  if (node_ && node_->is_alive)
    return;
  record(whole_cluster, name() + " starts");
  node_ = &make_process(name());
  node_->clock_offset = keeper_.clock_offset;
  // Slow commits give other messages the time to overtake them.
  if (current_seed() % 2 == 0)
    node_->max_sync_time = 100ms;
  spawn(*node_, [this] { run_node(); });
}

void machine::kill() {
  if (!std::exchange(node_->is_alive, false))
    return;
  net_.close(host());
  launcher_.disconnect();
  notify(this);
  // The locks belong to the real process, which lives on.
  std::error_code ignored;
  for (auto& x :
       std::filesystem::recursive_directory_iterator{config_.data.dir, ignored})
    if (x.path().filename() == "lock.mdb")
      std::filesystem::remove(x.path());
}

void machine::power_off() {
  kill();
  launcher_.clear();
}

void machine::shut_down() {
  auto& stopping = *node_;
  stopping.has_sigterm = true;
  notify(&stopping);
  if (!stopping.is_alive || wait(this, now() + config_.keeper.stop_timeout))
    return;
  require(now() < book_.calm_since || !config_.node.roles.worker, 19,
          whole_cluster, name() + " does not shut down in time");
  power_off();
}

void machine::run_node() {
  auto& self = this_process();
  system_config cfg{{config_.net.heartbeat, config_.net.timeout}};
  caf::actor_system sys{cfg};
  network_port port{net_, sys, host()};
  if (!is_data_folder(config_.data.dir))
    create_data_folder(config_.data.dir).value();
  node_start how;
  how.incarnation
    = next_incarnation(config_.data.dir, std::chrono::system_clock::now())
        .value();
  how.network = &port;
  how.launcher_fd = launcher_.connect(self);
  how.next_adopts = [] { return true; };
  how.stop = [this] { fail(8, whole_cluster, name() + " stops for good"); };
  how.abort = [this](const std::string& why) {
    require(follows_from_kill(why), 8, whole_cluster, name() + ": " + why);
    cover("case: an actor ends its process");
    kill();
    start();
    wait(nullptr);
  };
  auto actors = make_node_actors(sys, config_, how, {{exclusive_kind(book_)}});
  require(!actors->start(), 8, whole_cluster, name() + " cannot start");
  if (!self.has_sigterm)
    wait(&self);
  auto code = actors->failure();

  actors->stop();
  record(whole_cluster, name() + " has stopped");
  if (code == node_exit::regenerate) {
    cover("case: regenerated node");
    kill();
    start();
  } else {
    power_off();
  }
  wait(nullptr); // Destructors must not run.
}

} // namespace coppice::sim
