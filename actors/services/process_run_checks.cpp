// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of PROCESS_RUN that runs the health command, and checks whether the
// process writes to its inputs.

#include "actors/services/process_run.hpp"
#include "actors/services/process_start.hpp"
#include "actors/services/service_logs.hpp"
#include "runtime/health/regeneration/process_rules.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/text/spelling.hpp"

#include <unistd.h>

namespace coppice {

namespace {

std::chrono::milliseconds command_interval_of(const proto::ServiceSpec& x) {
  return std::chrono::milliseconds{
    x.health_interval_ms() > 0 ? x.health_interval_ms() : 5'000};
}

} // namespace

void process_run_state::begin_checks() {
  auto& spec = options.start.spec;
  auto now = self->clock().now();
  if (spec.working_folder().empty() && written.empty()
      && now >= next_input_check) {
    next_input_check = now + std::chrono::seconds{10};
    auto check = [to = self->address(), at = *folders] {
      send_if_alive(to, inputs_checked{at.find_modified_input()});
    };
    if (options.threads)
      std::ignore = run_in_own_thread(check);
    else
      check();
  }
  if (spec.health_command().empty())
    return;
  if (port == 0 && said != proto::SERVICE_STARTING)
    options.here.services->record(
      key(), [&](auto& x) { x.silence = health.failing_for(now); });
  if (!health.begin(now))
    return;
  auto command
    = health_check ? *health_check : command_with(spec.health_command());
  if (!command)
    return health.end(command.error().message, command_interval_of(spec), now);
  health_check = command.value();
  command.value().set_id(next_launch_id());
  ::unlink(folders->health_log().c_str());
  command.value().set_log_file(folders->health_log().string());
  command.value().set_ends_at_ns(
    (read_boot_time() + request_timeout_of(spec)).count());
  self->send(options.launcher,
             launch_command{std::move(command.value()),
                            caf::actor_cast<launch_observer>(self)});
}

void process_run_state::check_data() {
  auto now = self->clock().now();
  if (now < next_data_check)
    return;
  auto before = std::exchange(has_data, folders->has_data());
  // Each change is a command in the cluster's log, and files may come and go.
  if (has_data.value_or(false))
    next_data_check = now + std::chrono::seconds{10};
  if (before.value_or(false) != has_data.value_or(false))
    send_news();
}

void process_run_state::on_health_event(const proto::LaunchEvent& x) {
  std::string failure;
  if (x.has_not_started()) {
    failure = "its health_command: " + x.not_started().reason();
  } else if (!x.has_exited()) {
    return;
  } else if (auto& how = x.exited(); how.has_signal() || how.code() != 0) {
    auto output
      = end_of_service_log(folders->health_log(), 0, options.rights.secrets);
    failure = "its health_command "
              + (how.was_killed() && how.has_signal()
                   ? "took longer than request_timeout"
                   : describe_exit(how))
              + (output.empty() ? "" : ": " + output);
  }
  health.end(failure, command_interval_of(options.start.spec),
             self->clock().now());
}

std::string
process_run_state::find_trouble(const process_findings& found) const {
  if (port != 0 && !found.trouble.empty())
    return found.trouble;
  return options.start.spec.health_command().empty() ? "" : health.trouble();
}

std::string process_run_state::find_warning(const process_findings& found) {
  auto warning = warning_of(served, found, save_trouble);
  if (errors.is_failing(served.answers->statuses(), self->clock().now())
      && warning != oversized_warning)
    return failing_warning;
  if (!warning.empty() || written.empty())
    return warning;
  return "it has written " + in_quotes(written)
         + (options.start.spec.has_files() ? " among its inputs"
                                           : " in its working folder")
         + ", which is lost when it stops; use $COPPICE_DATA";
}

} // namespace coppice
