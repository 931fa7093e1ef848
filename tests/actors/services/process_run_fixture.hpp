// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/services/process_run.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/dsl.hpp>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace coppice::test::process_runs {

using namespace std::chrono_literals;

/// The instance under test: the second instance of the service "web".
inline const service_instance second{"web", 1};

/// What the fake actors received, and how STATE_KEEPER behaves.
struct seen {
  std::vector<launch_command> launched;
  std::vector<proto::StopCommand> stopped;
  std::vector<proto::RenewCommand> renewed;
  /// The status updates that the fake host has received.
  std::vector<instance_news> news;
  /// Number of requests to restore the state.
  size_t restored = 0;
  /// Number of requests to save the state.
  size_t captured = 0;
  /// Error that STATE_KEEPER reports; empty if there is none.
  std::string problem;
  /// Time that restoring the state takes.
  std::chrono::milliseconds restoring{0};
};

using seen_ptr = std::shared_ptr<seen>;

inline launcher_actor::behavior_type fake_launcher(launcher_actor::pointer,
                                                   const seen_ptr& to) {
  return {
    [=](const launch_command& x) { to->launched.push_back(x); },
    [=](const stop_command& x) { to->stopped.push_back(x.stop); },
    [=](const renew_command& x) { to->renewed.push_back(x.renew); },
    [](const adopt_command&) {},
    [](const forget_commands&) {},
    [](const note_memory&) {},
    [](const pause_command&) {},
    [](const signal_command&) {},
  };
}

/// A fake STATE_KEEPER that can delay its reply until it gets a `tick_atom`.
using fake_keeper_actor
  = state_keeper_actor::extend<caf::reacts_to<caf::tick_atom>>;

inline fake_keeper_actor::behavior_type
fake_keeper(fake_keeper_actor::pointer self, const seen_ptr& to) {
  using promise = caf::typed_response_promise<std::string>;
  auto waiting = std::make_shared<promise>();
  return {
    [=](caf::put_atom, uint16_t) -> caf::result<std::string> {
      ++to->restored;
      if (to->restoring.count() == 0)
        return to->problem;
      *waiting = self->make_response_promise<std::string>();
      self->delayed_send(self, to->restoring, caf::tick_atom::value);
      return *waiting;
    },
    [=](caf::get_atom, uint16_t) {
      ++to->captured;
      return to->problem;
    },
    [=](caf::tick_atom) { waiting->deliver(to->problem); },
  };
}

inline instance_observer::behavior_type fake_host(instance_observer::pointer,
                                                  const seen_ptr& to) {
  return {[=](const instance_news& x) { to->news.push_back(x); }};
}

struct fixture : test_coordinator_fixture<> {
  fixture() {
    launcher = sys.spawn(fake_launcher, log);
    host = sys.spawn(fake_host, log);
    options.start.who = second;
    options.start.epoch = 4;
    auto& spec = options.start.spec;
    spec.set_name("web");
    spec.set_form(proto::PROCESS_SERVICE);
    for (auto* word : {"/usr/bin/server", "--listen=127.0.0.1:{port}"})
      spec.add_command(word);
    spec.set_start_timeout_ms(5'000);
    options.here.services = services;
    options.here.observer = host;
    options.launcher = launcher;
    options.folder = folder.path() / "services";
    options.term_grace = 3s;
    options.homes = folder.path() / "homes";
    options.threads = false;
  }

  ~fixture() override {
    end(run);
    consume_messages();
    log->launched.clear();
    end(launcher);
    end(host);
    consume_messages();
  }

  template <class Handle>
  void end(Handle& x) {
    if (x)
      self->send_exit(x, caf::exit_reason::kill);
    x = nullptr;
  }

  void launch() {
    run = sys.spawn(process_run, options);
    consume_messages();
    CAF_REQUIRE_EQUAL(log->launched.size(), 1u);
  }

  /// Makes the service stateful by giving it a fake STATE_KEEPER.
  void keep_state() {
    options.keeper = sys.spawn(fake_keeper, log);
  }

  /// Launches the service, and reports its command as started.
  void start() {
    launch();
    launch_event x;
    x.event.mutable_started()->set_id(command().id());
    x.event.mutable_started()->set_pid(1 << 30); // No process has this pid.
    tell(x);
  }

  void make_healthy(bool healthy = true) {
    services->record({second, 4},
                     [&](auto& x) { x.trouble = healthy ? "" : "it is ill"; });
    pass(options.tick);
  }

  void exit_with(int code) {
    launch_event x;
    x.event.mutable_exited()->set_id(command().id());
    x.event.mutable_exited()->set_code(code);
    tell(x);
  }

  /// Sends a launcher event to the actor under test.
  void tell(const launch_event& x) {
    self->send(log->launched[0].observer, x);
    consume_messages();
  }

  /// Requests a graceful stop of the instance.
  void leave() {
    self->send(run, leave_service{});
    consume_messages();
  }

  /// Advances the clock by *time*, one tick at a time.
  void pass(std::chrono::milliseconds time) {
    for (; time.count() > 0; time -= options.tick) {
      sched.advance_time(options.tick);
      consume_messages();
    }
  }

  const proto::StartCommand& command() const {
    return log->launched[0].start;
  }

  proto::ServiceStatus status() const {
    return log->news.empty() ? proto::SERVICE_PLACED : log->news.back().status;
  }

  /// Returns the reason in the instance's latest status update.
  std::string why() const {
    return log->news.back().why;
  }

  temp_folder folder;
  /// Records what the fake actors have received.
  seen_ptr log = std::make_shared<seen>();
  std::shared_ptr<local_services> services = std::make_shared<local_services>();
  launcher_actor launcher;
  instance_observer host;
  process_run_options options;
  process_run_actor run;
};

} // namespace coppice::test::process_runs
