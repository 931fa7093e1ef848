// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of PROCESS_RUN that starts or adopts its command.

#include "actors/services/process_run.hpp"
#include "actors/services/process_start.hpp"
#include "actors/services/service_logs.hpp"
#include "runtime/os/gpu_devices.hpp"
#include "runtime/os/own_ports.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/commands/start_command.hpp"

#include <algorithm>

namespace coppice {

void process_run_state::prepare() {
  auto& start = options.start;
  if ((start.spec.has_files() || start.spec.has_runs_in()) && !has_inputs) {
    const preparation first{start.spec.runs_in(),
                            "service " + start.who.service,
                            start.spec.secrets(),
                            options.rights,
                            log_file,
                            options.environments,
                            options.runner};
    auto fetch = [to = self->address(), at = *folders, how = options.files,
                  spec = start.spec, first] {
      auto done = spec.has_runs_in() ? at.prepare(first, how) : ok();
      if (done)
        done = at.fetch(how, spec);
      send_if_alive(
        to, inputs_fetched{done ? std::nullopt : std::optional{done.error()}});
    };
    if (said == proto::SERVICE_PLACED)
      say(proto::SERVICE_STARTING, start.spec.has_runs_in()
                                     ? "it is preparing its environment"
                                     : "it is fetching its inputs");
    if (!run_in_own_thread(fetch))
      on_fetched({no_thread_for_files()});
  } else if (start.room && !start.room->claim()) {
    auto why = "it waits for room: tasks have some of its "
               + describe_size(size_of(start.spec));
    say(proto::SERVICE_STARTING, why, start.spec.overlap() ? why : "");
    self->delayed_send(self, options.tick, caf::open_atom::value);
  } else {
    launch();
  }
}

void process_run_state::on_fetched(const inputs_fetched& x) {
  has_inputs = !x.failure;
  if (!x.failure)
    return prepare();
  auto why = (options.start.spec.has_runs_in()
                ? "cannot prepare its environment and inputs: "
                : "cannot fetch its inputs: ")
             + to_valid_utf8(x.failure->message);
  if (!may_pass(*x.failure) || x.failure->code == ec::storage_failure)
    return finish(proto::SERVICE_FAILED, why);
  say(proto::SERVICE_STARTING, why);
  self->delayed_send(self, std::chrono::seconds{2}, caf::open_atom::value);
}

result<proto::StartCommand> process_run_state::command_with(
  const google::protobuf::RepeatedPtrField<std::string>& words) const {
  auto& start = options.start;
  auto out = start_command_of(start, words, port);
  out.set_id(next_launch_id());
  if (start.spec.environment().count("COPPICE_DATA") == 0)
    add_variable(out, "COPPICE_DATA", folders->data());
  if (start.spec.working_folder().empty())
    out.set_working_folder(folders->inputs().string());
  if (auto& user = options.rights.user;
      user && user->home.empty() && !start.spec.has_files()
      && !start.spec.environment().contains("HOME"))
    add_variable(out, "HOME", folders->home());
  if (start.spec.resources().gpus() > 0)
    set_visible_gpus(start.room->devices(), options.has_amd_gpus, out);
  auto done = add_rights(options.rights, start.spec.secrets(), out);
  if (start.spec.resources().gpus() > 0)
    grant_gpu_access(out);
  if (done && start.spec.has_runs_in())
    done = folders->enter(start.spec, options.has_amd_gpus, out);
  if (!done)
    return done.error();
  return out;
}

void process_run_state::launch() {
  auto& spec = options.start.spec;
  auto ready = prepare_service_log(log_file);
  if (!ready)
    return finish(proto::SERVICE_FAILED, ready.error().message);
  log_begins = ready.value();
  guard.emplace(log_file, options.output);
  if (!spec.without_port()) {
    auto found = find_free_port();
    if (!found)
      return finish(proto::SERVICE_FAILED, found.error().message);
    port = found.value();
  }
  auto made = command_with(spec.command());
  if (!made)
    return finish(proto::SERVICE_FAILED, made.error().message);
  auto& command = made.value();
  id = command.id();
  command.set_log_file(log_file.string());
  command.set_wants_group(spec.resources().ram_bytes() > 0);
  command.set_stop_signal(stop_signal_number(spec.stop_signal()));
  command.set_stops_main(spec.stops_main() || command.stops_main());
  // Leftover processes get no time to linger, because the next instance waits
  // for them to end.
  command.mutable_leftovers()->set_grace_ms(
    static_cast<uint64_t>(options.term_grace.count()));
  if (options.start.is_adoptable) {
    auto note = note_of(options.start, port);
    note.mutable_instance()->set_log_begins(log_begins);
    command.set_note(note.SerializeAsString());
  }
  restored = !options.keeper;
  folders->set_restored(false);
  health_check.reset();
  await_health();
  self->send(
    options.launcher,
    launch_command{std::move(command), caf::actor_cast<launch_observer>(self)});
  running = true;
  if (said != proto::SERVICE_READY && said != proto::SERVICE_UNHEALTHY)
    say(proto::SERVICE_STARTING);
}

void process_run_state::adopt(const kept_instance& x) {
  id = adopted_id = x.launch_id;
  port = static_cast<uint16_t>(x.note.port());
  log_begins = x.note.log_begins();
  has_inputs = running = true;
  has_been_ready = folders->is_restored();
  has_data = folders->has_data();
  restored = !options.keeper || has_been_ready;
  await_health();
  if (has_been_ready)
    start_ends = self->clock().now() + std::chrono::seconds{3};
  self->send(options.launcher,
             adopt_command{id, caf::actor_cast<launch_observer>(self)});
  leaving = stopped = x.is_stopped;
  if (stopped)
    on_slow_stop();
  else
    say(proto::SERVICE_STARTING);
}

void process_run_state::pause() {
  served.pid = 0;
  // A service without a port stays ready between its restarts, which saves the
  // cluster a state change each time.
  if (port == 0) {
    options.here.services->put(options.start.who, served);
    health.excuse();
    if (health.trouble().empty())
      say(proto::SERVICE_READY, {}, warned);
    else
      say(proto::SERVICE_UNHEALTHY, "it is not healthy: " + health.trouble());
  } else {
    options.here.services->erase(options.start.who, options.start.epoch);
    health = {};
    say(proto::SERVICE_STARTING);
  }
  self->delayed_send(
    self,
    std::max(std::chrono::milliseconds{options.start.spec.restart_delay_ms()},
             options.tick),
    caf::open_atom::value);
}

} // namespace coppice
