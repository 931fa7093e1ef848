// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_rules.hpp"

#include "runtime/request/product_route.hpp"
#include "runtime/service/gauge_text.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/capabilities.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/secret_names.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_service_name_bytes = 64;

/// Bounded because whoever follows the services gets all of them.
constexpr size_t max_spec_bytes = size_t{16} << 10;

constexpr int max_service_labels = 16;

constexpr int max_service_hosts = 16;

constexpr int max_service_gauges = 8;

/// 10 years.
constexpr int64_t max_span_ms = int64_t{3'653} * 24 * 60 * 60 * 1'000;

/// Bounded because requests are held in memory.
constexpr uint32_t max_hold_requests = 1'000'000;
constexpr uint64_t max_hold_bytes = uint64_t{4} << 30;

bool is_name_byte(char x) {
  return (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z')
         || (x >= '0' && x <= '9') || x == '.' || x == '_' || x == '-';
}

error wrong(const std::string& field, const std::string& why) {
  return {ec::invalid_argument, field + ": " + why};
}

result<> check_form(const proto::ServiceSpec& x) {
  switch (x.form()) {
    case proto::NATIVE_SERVICE:
      if (x.command_size() > 0)
        return wrong("command", "a native service cannot have one");
      if (x.instances() > 1)
        return wrong("instances", "a native service has exactly one");
      if (!x.state_path().empty())
        return wrong("state_path", "a native service needs none: its events "
                                   "are saved");
      if (x.memory_limit() > 0)
        return wrong("memory_limit", "a native service lives in the process of "
                                     "its node: see ageing.memory_limit");
      if (x.native_class().size() > max_service_name_bytes)
        return wrong("class", "has more than 64 bytes");
      return ok();
    case proto::PROCESS_SERVICE:
      if (x.command_size() == 0 || x.command(0).empty())
        return wrong("command", "a process service needs one: the program and "
                                "its arguments");
      if (!x.native_class().empty())
        return wrong("class", "only native services have one");
      if (x.instances() > max_service_instances)
        return wrong("instances",
                     "at most " + std::to_string(max_service_instances));
      if (!x.state_path().empty() && x.state_path().front() != '/')
        return wrong("state_path", "must begin with /");
      if (!x.state_path().empty() && x.instances() > 1)
        return wrong(
          "instances",
          "a service with a saved state (state_path) has exactly one");
      return ok();
    default:
      return wrong("form", "must be native or process");
  }
}

result<> check_spans(const proto::ServiceSpec& x) {
  std::pair<const char*, int64_t> spans[] = {
    {"health_interval", x.health_interval_ms()},
    {"start_timeout", x.start_timeout_ms()},
    {"request_timeout", x.request_timeout_ms()},
    {"capture_interval", x.capture_interval_ms()},
    {"dedupe_window", x.dedupe_window_ms()},
    {"hold_time", x.hold_ms()},
    {"hang_timeout", x.hang_timeout_ms()},
    {"min_healthy", x.min_healthy_ms()},
    {"drain", x.drain_ms()},
    {"restart_delay", x.restart_delay_ms()},
    {"stop_timeout", x.stop_timeout_ms()},
  };
  for (auto& [field, span] : spans)
    if (span < 0 || span > max_span_ms)
      return wrong(field, "must be between 0 and 10 years");
  if (x.hold_requests() > max_hold_requests)
    return wrong("hold_requests",
                 "at most " + std::to_string(max_hold_requests));
  if (x.hold_bytes() > max_hold_bytes)
    return wrong("hold_bytes", "at most 4 GiB");
  return ok();
}

result<> check_service_environment(const proto::ServiceSpec& x) {
  for (auto& [key, value] : x.environment())
    if (key.empty() || key.find_first_of(std::string_view{"=\0", 2}) != key.npos
        || value.find('\0') != value.npos)
      return wrong("env",
                   "a name is empty or contains a '=', or there is a NUL byte");
  for (auto& word : x.command())
    if (word.find('\0') != word.npos)
      return wrong("command", "it contains a NUL byte");
  return ok();
}

bool is_plain_path(const std::string& x) {
  return x.empty()
         || (x.front() == '/' && x.find_first_of(" \r\n") == std::string::npos);
}

/// Refuses keys that the service would have to ignore.
result<> check_combination(const proto::ServiceSpec& x) {
  if (x.resources().milli_gpus() > 0)
    return wrong("gpus", "a service needs whole GPUs");
  struct key {
    const char* name;
    bool is_set;
    bool needs_process;
    bool needs_port;
  };
  key keys[] = {
    {"gauge", x.gauges_size() > 0, true, true},
    {x.without_port() ? "hang_timeout without a health_command"
                      : "hang_timeout",
     x.hang_timeout_ms() > 0, false, x.health_command().empty()},
    {"input", x.has_files(), true, false},
    {"setup or image", x.has_runs_in(), true, false},
    {"cpus, ram or gpus", x.has_resources(), true, false},
    {"stop_signal", !x.stop_signal().empty(), true, false},
    {"stop_timeout", x.stop_timeout_ms() > 0, true, false},
    {"stop_target", x.stops_main(), true, false},
    {"restart_delay", x.has_restart_delay_ms(), true, false},
    {"regenerate", x.may_grow(), true, false},
    {"data", x.data_is_cache(), true, false},
    {"health_command", x.health_command_size() > 0, true, false},
    {"sticky", x.sticky(), true, true},
    {"drain", x.has_drain_ms(), true, true},
    {"overlap", x.overlap(), true, false},
    {"secret", x.secrets_size() > 0, true, false},
    {"port", x.without_port(), true, false},
    {"health_path", !x.health_path().empty(), false, true},
    {"state_path", !x.state_path().empty(), false, true},
    {"access", x.is_public(), false, true},
    {"host", x.hosts_size() > 0, false, true},
    {"max_pending", x.max_pending() > 0, false, true},
    {"max_body", x.max_body() > 0, false, true},
  };
  for (auto& y : keys) {
    if (y.is_set && y.needs_process && x.form() == proto::NATIVE_SERVICE)
      return wrong(y.name, "only process services have this key");
    if (y.is_set && y.needs_port && x.without_port())
      return wrong(y.name, "a service with 'port = none' serves no HTTP");
  }
  auto names_port = [](auto& y) { return y.find(port_word) != y.npos; };
  if (x.without_port()
      && (std::ranges::any_of(x.command(), names_port)
          || std::ranges::any_of(x.health_command(), names_port)
          || std::any_of(x.environment().begin(), x.environment().end(),
                         [&](auto& y) { return names_port(y.second); })))
    return wrong("port", "it is none, so nothing can replace {port}");
  if (x.overlap() && x.exclusive())
    return wrong("overlap", "an exclusive service never runs twice at a time");
  if (x.overlap() && !x.state_path().empty())
    return wrong("overlap", "with state_path, an instance must save its state "
                            "before its successor starts");
  return ok();
}

result<> check_task_options(const proto::ServiceSpec& x) {
  auto& files = x.files();
  if (x.has_files() && files.inputs().empty())
    return wrong("exclude", "needs an input");
  if (x.has_files() && !x.working_folder().empty())
    return wrong(
      "working_folder",
      "cannot be used with input: the command starts among its inputs");
  if (files.outputs_size() + files.resume_size() > 0
      || x.resources().ram_max_bytes() > 0)
    return wrong("output, resume and ram_max", "are for tasks");
  if (x.resources().ram_bytes() > 0
      && x.memory_limit() > x.resources().ram_bytes())
    return wrong("memory_limit", "is more than its ram");
  auto task = task_options_of(x);
  for (auto& okay : {check_files(task.exec()), check_resources(task.exec()),
                     check_stop(task)})
    if (!okay)
      return okay;
  return ok();
}

result<> check_service_hosts(const proto::ServiceSpec& x) {
  if (x.hosts_size() > max_service_hosts)
    return wrong("host", "at most " + std::to_string(max_service_hosts));
  auto is_host_byte
    = [](char y) { return is_name_byte(y) && (y < 'A' || y > 'Z'); };
  for (auto& y : x.hosts())
    if (y.empty() || y.size() > 253 || y.front() == '.' || y.back() == '.'
        || !std::all_of(y.begin(), y.end(), is_host_byte))
      return wrong("host", in_quotes(y)
                             + " is not a name such as app.example.org, "
                               "without scheme, port and wildcard");
  return ok();
}

result<> check_gauge(const proto::ServiceGauge& x) {
  auto& name = x.name();
  if (name.empty() || name.size() > 32 || name.find('.') != name.npos
      || !std::all_of(name.begin(), name.end(), is_name_byte))
    return wrong("gauge", "its name has 1 to 32 letters, digits, '_' or '-'");
  auto key = "gauge." + name;
  if (!is_plain_path(x.path()))
    return wrong(key + ".path", "must begin with '/' and have no spaces");
  if (x.metric().empty())
    return wrong(key + ".metric", "is missing");
  if (auto metric = parse_metric(x.metric()); !metric)
    return wrong(key + ".metric", metric.error().message);
  if (!std::isfinite(x.limit()) || x.limit() <= 0)
    return wrong(key + ".limit", "is missing, or not above 0");
  return ok();
}

result<> check_gauges(const proto::ServiceSpec& x) {
  if (x.gauges_size() > max_service_gauges)
    return wrong("gauge", "at most " + std::to_string(max_service_gauges));
  std::set<std::string> names{"memory", "files", "threads", "latency",
                              silence_vital};
  for (auto& y : x.gauges()) {
    COPPICE_TRY(check_gauge(y));
    if (!names.insert(y.name()).second)
      return wrong("gauge." + y.name(),
                   "another measurement has this name; choose a different one");
  }
  return ok();
}

} // namespace

result<> check_service_name(std::string_view x) {
  if (x.empty() || x.size() > max_service_name_bytes
      || !std::all_of(x.begin(), x.end(), is_name_byte))
    return error{ec::invalid_argument,
                 in_quotes(std::string{x.substr(0, max_service_name_bytes + 1)})
                   + " is not a valid service name; use 1 to 64 letters, "
                     "digits, '.', '_' or '-'"};
  return ok();
}

result<> check_service(const proto::ServiceSpec& x) {
  COPPICE_TRY(check_service_name(x.name()));
  if (x.ByteSizeLong() > max_spec_bytes)
    return error{ec::invalid_argument,
                 "it is larger than " + std::to_string(max_spec_bytes)
                   + " bytes; put long texts into a file"};
  if (x.labels_size() > max_service_labels)
    return wrong("labels", "at most " + std::to_string(max_service_labels));
  for (auto& label : x.labels())
    if (auto rule = parse_label_rule(label); !rule)
      return wrong("labels", rule.error().message);
  if (auto checked = check_secrets(x.secrets(), x.environment()); !checked)
    return wrong("secret", checked.error().message);
  if (!is_plain_path(x.health_path()))
    return wrong("health_path", "must begin with '/' and have no spaces");
  for (auto check :
       {check_form, check_spans, check_service_environment, check_combination,
        check_service_hosts, check_gauges, check_task_options})
    COPPICE_TRY(check(x));
  return ok();
}

std::vector<label_rule> label_rules_of(const proto::ServiceSpec& spec) {
  std::vector<label_rule> rules;
  for (auto& text : spec.labels())
    if (auto rule = parse_label_rule(text))
      rules.push_back(std::move(rule.value()));
  for (auto& text :
       labels_for(spec.run_as(), spec.run_as().product(), spec.secrets()))
    if (auto rule = parse_class_rule(text))
      rules.push_back(std::move(rule.value()));
  if (spec.has_runs_in())
    for (auto& text : labels_for(spec.runs_in()))
      if (auto rule = parse_class_rule(text))
        rules.push_back(std::move(rule.value()));
  return rules;
}

bool accepts_fleet(const proto::ServiceSpec& spec, const std::string& fleet) {
  return fleet.empty()
         || std::ranges::count(spec.labels(), "fleet=" + fleet) > 0;
}

bool has_journal(const proto::ServiceSpec& x) {
  return x.form() == proto::NATIVE_SERVICE || !x.state_path().empty();
}

uint32_t instances_of(const proto::ServiceSpec& x) {
  if (x.form() == proto::NATIVE_SERVICE)
    return 1;
  return std::clamp(x.instances(), 1u, max_service_instances);
}

uint32_t journal_shard(std::string_view service, uint32_t shards) {
  return first_shard(service, shards);
}

bool is_over(const proto::ServicePlace& x) {
  return x.status() == proto::SERVICE_STOPPED
         || x.status() == proto::SERVICE_FAILED;
}

bool is_staying(const proto::ServicePlace& x) {
  return !x.node().empty() && !is_over(x)
         && x.status() != proto::SERVICE_LEAVING;
}

const proto::ServiceSpec& spec_at(const proto::ServiceRow& row,
                                  uint64_t revision) {
  auto& good = row.deploy().good();
  return revision != 0 && revision == good.revision() ? good.spec()
                                                      : row.spec();
}

bool outlives_restart(const proto::ServiceRow& row,
                      const proto::ServicePlace& x) {
  return x.is_adoptable()
         && (x.is_stopping() || spec_at(row, x.revision()).without_port());
}

bool is_scaled_away(const proto::ServiceRow& row,
                    const proto::ServicePlace& x) {
  return x.has_data() && x.node().empty()
         && x.instance() >= instances_of(row.spec());
}

std::string describe_fresh_start(const proto::ServiceRow& row,
                                 uint32_t instance) {
  return "'coppice service move --afresh " + row.spec().name() + '/'
         + std::to_string(instance) + "' starts it anew without that data";
}

uint32_t ready_instances(const proto::ServiceRow& row) {
  std::set<uint32_t> ready;
  for (auto& x : row.places())
    if (x.status() == proto::SERVICE_READY)
      ready.insert(x.instance());
  return static_cast<uint32_t>(ready.size());
}

uint32_t proven_instances(const proto::ServiceRow& row) {
  std::set<uint32_t> proven;
  for (auto& x : row.places())
    if (x.is_proven() && x.revision() == row.revision() && is_staying(x))
      proven.insert(x.instance());
  return static_cast<uint32_t>(proven.size());
}

const char* describe(proto::ServiceStatus x) noexcept {
  switch (x) {
    case proto::SERVICE_PLACED:
      return "placed";
    case proto::SERVICE_STARTING:
      return "starting";
    case proto::SERVICE_READY:
      return "ready";
    case proto::SERVICE_UNHEALTHY:
      return "unhealthy";
    case proto::SERVICE_LEAVING:
      return "leaving";
    case proto::SERVICE_STOPPED:
      return "stopped";
    case proto::SERVICE_FAILED:
      return "failed";
    default:
      return "unknown";
  }
}

} // namespace coppice
