// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/service_sections.hpp"

#include "config/node/command_words.hpp"
#include "config/node/quoting.hpp"
#include "config/node/task_options.hpp"
#include "config/node/values.hpp"
#include "runtime/flow/task_warnings.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <map>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

using proto::ServiceSpec;

constexpr auto prefix = std::string_view{"service."};

constexpr auto env_infix = std::string_view{".env."};

constexpr auto gauge_infix = std::string_view{".gauge."};

constexpr uint64_t usual_body_bytes = uint64_t{8} << 20;

/// Sets a field of a service from the text of its value.
using assignment = std::function<result<>(ServiceSpec&, std::string_view)>;

assignment text(void (*set)(ServiceSpec&, std::string)) {
  return [set](ServiceSpec& x, std::string_view value) -> result<> {
    set(x, std::string{value});
    return ok();
  };
}

assignment duration(void (*set)(ServiceSpec&, int64_t),
                    std::chrono::milliseconds least = 1ms) {
  return [set, least](ServiceSpec& x, std::string_view value) -> result<> {
    auto parsed = COPPICE_TRY(parse_duration(value, {least, 24h * 3650}));
    set(x, parsed.count());
    return ok();
  };
}

assignment count(count_range allowed, void (*set)(ServiceSpec&, uint32_t)) {
  return [set, allowed](ServiceSpec& x, std::string_view value) -> result<> {
    auto parsed = COPPICE_TRY(parse_count(value, allowed));
    set(x, static_cast<uint32_t>(parsed));
    return ok();
  };
}

assignment yes_or_no(void (*set)(ServiceSpec&, bool)) {
  return [set](ServiceSpec& x, std::string_view value) -> result<> {
    auto parsed = COPPICE_TRY(parse_bool(value));
    set(x, parsed);
    return ok();
  };
}

/// Accepts one of two words.
template <class T>
assignment choice(std::pair<const char*, T> a, std::pair<const char*, T> b,
                  void (*set)(ServiceSpec&, T)) {
  return [=](ServiceSpec& x, std::string_view value) -> result<> {
    if (value != a.first && value != b.first)
      return refuse_value(value, std::string{"is neither "} + a.first + " nor "
                                   + b.first);
    set(x, value == a.first ? a.second : b.second);
    return ok();
  };
}

result<> set_words(google::protobuf::RepeatedPtrField<std::string>* to,
                   std::string_view value) {
  auto words = COPPICE_TRY(parse_words(value));
  if (!words.empty() && words.front().empty())
    return refuse_value(value, "names no program");
  to->Add(words.begin(), words.end());
  return ok();
}

/// Splits a list at its commas.
std::vector<std::string> items_of(std::string_view value) {
  std::vector<std::string> out;
  while (!value.empty()) {
    auto part = value.substr(0, value.find(','));
    value.remove_prefix(std::min(value.size(), part.size() + 1));
    out.emplace_back(trim(part));
  }
  return out;
}

/// Returns the key of a service that is an option of tasks.
std::pair<const std::string, assignment> as_for_tasks(std::string_view key) {
  auto option
    = *std::ranges::find(task_option_table(), key, &option_field::key);
  return {std::string{key},
          [option](ServiceSpec& x, std::string_view value) -> result<> {
            auto task = task_options_of(x);
            for (auto& item : option.value.shape == option_shape::list
                                ? items_of(value)
                                : std::vector{std::string{value}})
              COPPICE_TRY(assign_option(option, plain_value(item), task));
            set_task_options(task, x);
            return ok();
          }};
}

result<> set_labels(ServiceSpec& x, std::string_view value) {
  for (auto& part : items_of(value)) {
    COPPICE_TRY(parse_label_rule(part));
    x.add_labels(part);
  }
  return ok();
}

result<> set_secrets(ServiceSpec& x, std::string_view value) {
  for (auto& part : items_of(value))
    x.add_secrets(part);
  return ok();
}

result<> set_hosts(ServiceSpec& x, std::string_view value) {
  for (auto& part : items_of(value)) {
    part = to_lower(part);
    if (part.ends_with('.'))
      part.pop_back();
    x.add_hosts(part);
  }
  return ok();
}

result<> set_gauge_limit(proto::ServiceGauge& x, std::string_view value) {
  if (auto number = parse_number<double>(value)) {
    x.set_limit(*number);
    return ok();
  }
  auto bytes = parse_size(value, {1, uint64_t{1} << 50});
  if (!bytes)
    return refuse_value(value, "is neither a number nor a size such as 160MiB");
  x.set_limit(static_cast<double>(bytes.value()));
  return ok();
}

/// @param key The part after "gauge.".
result<> set_gauge(ServiceSpec& to, const std::string& key,
                   const std::string& value) {
  auto dot = key.rfind('.');
  auto field = dot == key.npos ? "" : key.substr(dot + 1);
  if (field != "path" && field != "metric" && field != "limit")
    return error{ec::invalid_argument,
                 "a gauge has the keys gauge.NAME.path, "
                 "gauge.NAME.metric and gauge.NAME.limit"};
  auto name = key.substr(0, dot);
  auto& all = *to.mutable_gauges();
  auto known = std::find_if(all.begin(), all.end(),
                            [&](auto& y) { return y.name() == name; });
  auto& x = known == all.end() ? *all.Add() : *known;
  x.set_name(name);
  if (field == "limit")
    return set_gauge_limit(x, value);
  *(field == "path" ? x.mutable_path() : x.mutable_metric()) = value;
  return ok();
}

assignment size(size_range allowed, void (*set)(ServiceSpec&, uint64_t)) {
  return [set, allowed](ServiceSpec& x, std::string_view value) -> result<> {
    auto parsed = COPPICE_TRY(parse_size(value, allowed));
    set(x, parsed);
    return ok();
  };
}

const std::map<std::string, assignment, std::less<>>& assignments() {
  static const std::map<std::string, assignment, std::less<>> all{
    {"form",
     choice<proto::ServiceForm>({"native", proto::NATIVE_SERVICE},
                                {"process", proto::PROCESS_SERVICE},
                                [](auto& x, auto y) { x.set_form(y); })},
    {"class", text([](auto& x, auto y) { x.set_native_class(y); })},
    {"command",
     [](auto& x, auto y) { return set_words(x.mutable_command(), y); }},
    {"health_command",
     [](auto& x, auto y) { return set_words(x.mutable_health_command(), y); }},
    as_for_tasks("input"),
    as_for_tasks("readonly_input"),
    as_for_tasks("exclude"),
    as_for_tasks("exclude_from"),
    as_for_tasks("gitignore"),
    as_for_tasks("setup"),
    as_for_tasks("setup_input"),
    as_for_tasks("image"),
    as_for_tasks("image_login"),
    as_for_tasks("cpus"),
    as_for_tasks("ram"),
    as_for_tasks("gpus"),
    as_for_tasks("stop_signal"),
    as_for_tasks("stop_timeout"),
    {"stop_target", choice<bool>({"group", false}, {"main", true},
                                 [](auto& x, auto y) { x.set_stops_main(y); })},
    {"restart_delay",
     duration([](auto& x, auto y) { x.set_restart_delay_ms(y); }, 0ms)},
    {"regenerate", yes_or_no([](auto& x, auto y) { x.set_may_grow(!y); })},
    {"data", choice<bool>({"keep", false}, {"cache", true},
                          [](auto& x, auto y) { x.set_data_is_cache(y); })},
    {"working_folder", text([](auto& x, auto y) { x.set_working_folder(y); })},
    {"instances", count({1, max_service_instances},
                        [](auto& x, auto y) { x.set_instances(y); })},
    {"labels", set_labels},
    {"health_path", text([](auto& x, auto y) { x.set_health_path(y); })},
    {"health_interval",
     duration([](auto& x, auto y) { x.set_health_interval_ms(y); })},
    {"start_timeout",
     duration([](auto& x, auto y) { x.set_start_timeout_ms(y); })},
    {"request_timeout",
     duration([](auto& x, auto y) { x.set_request_timeout_ms(y); })},
    {"idempotent", yes_or_no([](auto& x, auto y) { x.set_idempotent(y); })},
    {"durability",
     choice<proto::ServiceDurability>(
       {"reply", proto::DURABLE_REPLY}, {"interval", proto::DURABLE_INTERVAL},
       [](auto& x, auto y) { x.set_durability(y); })},
    {"capture_interval",
     duration([](auto& x, auto y) { x.set_capture_interval_ms(y); })},
    {"dedupe_window",
     duration([](auto& x, auto y) { x.set_dedupe_window_ms(y); })},
    {"save", choice<proto::HeldRequests>(
               {"memory", proto::HELD_IN_MEMORY}, {"disk", proto::HELD_ON_DISK},
               [](auto& x, auto y) { x.set_held(y); })},
    {"hold_requests",
     count({1, 1'000'000}, [](auto& x, auto y) { x.set_hold_requests(y); })},
    {"hold_bytes", size({1, uint64_t{4} << 30},
                        [](auto& x, auto y) { x.set_hold_bytes(y); })},
    {"state_path", text([](auto& x, auto y) { x.set_state_path(y); })},
    {"memory_limit", size({uint64_t{1} << 20, uint64_t{1} << 50},
                          [](auto& x, auto y) { x.set_memory_limit(y); })},
    {"hold_time", duration([](auto& x, auto y) { x.set_hold_ms(y); })},
    {"exclusive", yes_or_no([](auto& x, auto y) { x.set_exclusive(y); })},
    {"hang_timeout",
     duration([](auto& x, auto y) { x.set_hang_timeout_ms(y); }, 0ms)},
    {"min_healthy",
     duration([](auto& x, auto y) { x.set_min_healthy_ms(y); }, 0ms)},
    {"drain", duration([](auto& x, auto y) { x.set_drain_ms(y); }, 0ms)},
    {"overlap", yes_or_no([](auto& x, auto y) { x.set_overlap(y); })},
    {"port", choice<bool>({"auto", false}, {"none", true},
                          [](auto& x, auto y) { x.set_without_port(y); })},
    {"access", choice<bool>({"token", false}, {"public", true},
                            [](auto& x, auto y) { x.set_is_public(y); })},
    {"host", set_hosts},
    {"secret", set_secrets},
    {"sticky", choice<bool>({"none", false}, {"cookie", true},
                            [](auto& x, auto y) { x.set_sticky(y); })},
    {"max_pending",
     count({1, 1'000'000}, [](auto& x, auto y) { x.set_max_pending(y); })},
    {"max_body",
     size({1, uint64_t{1} << 50}, [](auto& x, auto y) { x.set_max_body(y); })},
  };
  return all;
}

/// Key of a setting, split into the service and its option.
struct service_key {
  std::string name;
  std::string key;
};

/// Splits a key. The names of services may have dots in them.
result<service_key> parse_key(const setting& x) {
  auto rest = x.key.substr(prefix.size());
  auto env = rest.find(env_infix);
  auto dot = env != rest.npos ? env : rest.rfind('.');
  if (dot == rest.npos)
    return error{ec::invalid_argument,
                 x.origin + ": write '[service.NAME]', and its keys below it"};
  if (auto gauge = rest.rfind(gauge_infix);
      gauge != rest.npos && env == rest.npos
      && !assignments().contains(rest.substr(dot + 1)))
    dot = gauge;
  service_key out{rest.substr(0, dot), rest.substr(dot + 1)};
  if (auto checked = check_service_name(out.name); !checked)
    return error{ec::invalid_argument,
                 x.origin + ": " + checked.error().message};
  return out;
}

result<> assign(ServiceSpec& to, const std::string& key, const setting& x) {
  constexpr auto env = env_infix.size() - 1;
  if (key.starts_with(env_infix.substr(1))) {
    (*to.mutable_environment())[key.substr(env)] = x.value;
    return ok();
  }
  auto at_origin = [&](result<> done) -> result<> {
    if (done)
      return done;
    return error{ec::invalid_argument, x.origin + ": " + done.error().message};
  };
  if (key.starts_with(gauge_infix.substr(1)))
    return at_origin(
      set_gauge(to, key.substr(gauge_infix.size() - 1), x.value));
  // The words of a command have quotes of their own.
  if (auto known = assignments().find(key); known != assignments().end())
    return at_origin(
      known->second(to, key.ends_with("command") ? x.written : x.value));
  std::vector<std::string> names;
  for (auto& [name, ignored] : assignments())
    names.push_back(name);
  auto near = nearest(key, names);
  return error{
    ec::invalid_argument,
    x.origin + ": is not an option of a service"
      + (near.empty() ? std::string{} : "; did you mean '" + near + "'?")};
}

bool is_one_program_with_blanks(const ServiceSpec& x) {
  return x.command_size() == 1 && x.command(0).find(' ') != std::string::npos;
}

/// Warns of what only a shell would understand in a command.
void warn_of_shell_syntax(const setting& x, std::vector<std::string>& out) {
  auto line = parse_command_line(x.written);
  if (!line)
    return;
  if (auto& found = line.value().shell_operator; !found.empty())
    out.push_back(x.origin + ": " + operator_warning(found, "sh -c '...'"));
  if (auto text = variable_warning(line.value().words); !text.empty())
    out.push_back(x.origin + ": " + text);
}

} // namespace

bool is_of_service(const setting& x) {
  return x.key.starts_with(prefix);
}

result<std::vector<ServiceSpec>>
parse_services(const std::vector<setting>& xs,
               std::vector<std::string>& doubts) {
  std::vector<ServiceSpec> out;
  std::vector<std::string> places;
  for (auto& x : xs) {
    auto key = COPPICE_TRY(parse_key(x));
    auto& name = key.name;
    auto spec = std::find_if(out.begin(), out.end(),
                             [&](auto& y) { return y.name() == name; });
    if (spec == out.end()) {
      spec = out.emplace(out.end());
      spec->set_name(name);
      places.push_back(x.origin.substr(0, x.origin.rfind(':')));
    }
    COPPICE_TRY(assign(*spec, key.key, x));
    if (key.key == "env.PORT")
      doubts.push_back(x.origin
                       + ": the node replaces it with the port that it "
                         "chooses, unless the service has port = none");
    if (key.key == "command" || key.key == "health_command")
      warn_of_shell_syntax(x, doubts);
    if (key.key == "command" && is_one_program_with_blanks(*spec))
      doubts.push_back(x.origin + ": " + in_quotes(spec->command(0))
                       + " is taken as the name of one program; for a command "
                         "line, remove the quotes around the whole line");
  }
  for (size_t i = 0; i < out.size(); ++i) {
    if (out[i].form() == proto::SERVICE_FORM_UNKNOWN)
      out[i].set_form(out[i].command_size() > 0 ? proto::PROCESS_SERVICE
                                                : proto::NATIVE_SERVICE);
    if (auto checked = check_service(out[i]); !checked)
      return error{ec::invalid_argument, places[i] + ": service."
                                           + out[i].name() + ": "
                                           + checked.error().message};
    if (auto doubt = doubt_containers(out[i].command()); !doubt.empty())
      doubts.push_back(places[i] + ": " + doubt);
    if (out[i].form() == proto::NATIVE_SERVICE
        && out[i].max_body() > usual_body_bytes)
      doubts.push_back(places[i] + ": service." + out[i].name()
                       + ": max_body cannot raise the limit of the API, "
                         "usually 8 MiB, for a native service");
  }
  return out;
}

result<std::vector<ServiceSpec>>
parse_service_file(std::string_view text, const std::string& name,
                   std::vector<std::string>& doubts) {
  auto settings = COPPICE_TRY(parse_settings(text, name));
  for (auto& x : settings)
    if (!is_of_service(x))
      return error{ec::invalid_argument,
                   x.origin
                     + ": does not belong to a service; this file may only "
                       "have sections [service.NAME]"};
  if (settings.empty())
    return error{ec::invalid_argument,
                 name + ": there is no section [service.NAME]"};
  doubts = doubts_about(settings);
  return parse_services(settings, doubts);
}

} // namespace coppice
