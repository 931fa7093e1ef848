// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/task_options.hpp"

#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/resources.hpp"
#include "runtime/text/strings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// The help lists the options in the order of their rows, except that the first
/// key of each pair follows the second.
constexpr std::pair<std::string_view, std::string_view> moves_in_help[]
  = {{"keep", "stall_timeout"},          {"continue_on", "resume_every"},
     {"attempt_timeout", "continue_on"}, {"warn_signal", "attempt_timeout"},
     {"warn_before", "warn_signal"},     {"memory", "stdin"},
     {"memory_growth", "memory"},        {"memory_max", "memory_growth"}};

result<double> parse_growth_factor(std::string_view text) {
  auto rest = text;
  auto growth = take_c_double(rest);
  if (!rest.empty() || !(growth >= 1 && growth <= 100))
    return refuse_value(text, "is not a number from 1 to 100");
  return growth;
}

/// Parses a size such as 512M, 1.5G or "64 MB"; "none" is 0.
result<uint64_t> parse_ram(std::string_view text) {
  if (text == "none")
    return uint64_t{0};
  auto bytes = parse_size(text, {min_task_ram_bytes, max_task_ram_bytes});
  if (!bytes)
    return refuse_value(text, "is not a size from 8M to 1024T with its unit, "
                              "such as 512M or 1.5G");
  return bytes;
}

/// A part is rounded down, so that three tasks with 0.3333 share a GPU.
result<> set_gpus(proto::TaskResources& to, std::string_view text) {
  constexpr auto max_gpus = 1'000;
  auto rest = text;
  auto n = text.empty() || text.find_first_not_of("0123456789.") != text.npos
             ? -1
             : take_c_double(rest);
  if (!rest.empty() || n < 0 || n > max_gpus
      || (n != std::floor(n) && (n > 1 || n < 1.0 / whole_gpu)))
    return refuse_value(text, "is not a whole number up to 1000, or a part of "
                              "one GPU such as 0.25");
  const resources size{0, 0, 0, static_cast<uint32_t>(n * whole_gpu + 1e-6)};
  to.set_gpus(size.whole_gpus());
  to.set_milli_gpus(size.gpu_part());
  return ok();
}

result<proto::RetryOn> parse_retry_rule(std::string_view text) {
  if (text != "failure" && text != "loss" && text != "never")
    return refuse_value(text, "is not failure, loss or never");
  return text == "loss"    ? proto::RETRY_ON_LOSS
         : text == "never" ? proto::RETRY_NEVER
                           : proto::RETRY_ON_FAILURE;
}

result<> add_variable(proto::TaskSpec& to, const std::string& text) {
  auto equals = text.find('=');
  if (equals == 0 || equals == std::string::npos)
    return refuse_value(text, "is not KEY=VALUE");
  (*to.mutable_exec()->mutable_env())[text.substr(0, equals)]
    = text.substr(equals + 1);
  return ok();
}

/// Parses one value.
/// @param whole All values that are separated by commas, for error messages.
result<field_value> parse_option_value(const option_value& rule,
                                       std::string_view text,
                                       std::string_view whole) {
  using std::chrono::milliseconds;
  auto number = [](auto x) { return field_value{static_cast<int64_t>(x)}; };
  switch (rule.kind) {
    case value_kind::flag:
      return number(COPPICE_TRY(parse_bool(text)));
    case value_kind::count:
      return number(COPPICE_TRY(parse_count(text, {rule.min, rule.max})));
    case value_kind::priority:
      return number(COPPICE_TRY(parse_priority(text)));
    case value_kind::factor:
      return field_value{COPPICE_TRY(parse_growth_factor(text))};
    case value_kind::duration:
      return field_value{COPPICE_TRY(parse_duration(
        text, {milliseconds{rule.min}, milliseconds{rule.max}}))};
    case value_kind::size:
      return number(COPPICE_TRY(parse_size(text, {1, max_task_ram_bytes})));
    case value_kind::ram:
      return number(COPPICE_TRY(parse_ram(text)));
    case value_kind::signal:
      COPPICE_TRY(parse_signal(text));
      break;
    case value_kind::stop_signal:
      return field_value{COPPICE_TRY(parse_stop_signal(text))};
    case value_kind::retry_rule:
      return number(COPPICE_TRY(parse_retry_rule(text)));
    case value_kind::node_name:
    case value_kind::node_names:
      return field_value{COPPICE_TRY(parse_name(text))};
    case value_kind::error_codes:
      if (text.empty())
        return refuse_value(whole, "is missing an error code, such as exit_2");
      if (parse_count(text, {1, 255}))
        return field_value{"exit_" + std::string{text}};
      break;
    case value_kind::exit_codes:
      if (auto code = parse_count(
            text.substr(text.starts_with("exit_") ? 5 : 0), {1, 255}))
        return number(code.value());
      return refuse_value(whole, "is not an exit code from 1 to 255");
    default:
      break;
  }
  return field_value{std::string{text}};
}

bool labels_contradict(const std::string& x, const std::string& y) {
  auto a = parse_label_rule(x);
  auto b = parse_label_rule(y);
  if (!a || !b || a.value().key != b.value().key)
    return false;
  return a.value().value == b.value().value
           ? a.value().wanted != b.value().wanted
           : a.value().wanted && b.value().wanted;
}

bool pools_contradict(const std::string& x, const std::string& y) {
  return x.substr(0, x.rfind(':')) == y.substr(0, y.rfind(':'));
}

void drop_contradicted(int defaults,
                       google::protobuf::RepeatedPtrField<std::string>& xs,
                       bool (*contradict)(const std::string&,
                                          const std::string&)) {
  // Skip the quadratic search for a list this long; the task is refused later.
  constexpr auto too_many = 100;
  if (xs.size() > too_many)
    return;
  for (auto i = defaults - 1; i >= 0; --i)
    if (std::any_of(xs.begin() + defaults, xs.end(),
                    [&](auto& own) { return contradict(xs.Get(i), own); })) {
      xs.erase(xs.begin() + i);
      --defaults;
    }
}

} // namespace

std::span<const option_field> task_option_table() {
  static const auto all = [] {
    std::vector<option_field> out;
    std::ranges::copy_if(option_fields(), std::back_inserter(out),
                         [](auto& x) { return x.help != nullptr; });
    for (auto [key, before] : moves_in_help) {
      auto from = std::ranges::find(out, key, &option_field::key);
      auto row = *from;
      out.erase(from);
      out.insert(std::ranges::find(out, before, &option_field::key) + 1, row);
    }
    return out;
  }();
  return all;
}

std::string flag_name(const option_field& option) {
  std::string out{option.key};
  std::ranges::replace(out, '_', '-');
  return out;
}

bool is_for_commands(const option_field& option) {
  return option.scope == option_scope::commands
         || std::ranges::any_of(task_option_table(), [&](auto& x) {
              return x.key == option.requires_any[0] && is_for_commands(x);
            });
}

result<> assign_option(const option_field& option, const std::string& text,
                       proto::TaskSpec& to) {
  auto& rule = option.value;
  if (rule.kind == value_kind::variable)
    return add_variable(to, text);
  if (rule.kind == value_kind::gpus)
    return set_gpus(*to.mutable_exec()->mutable_resources(), text);
  if (rule.kind == value_kind::image)
    return set_image(*to.mutable_exec()->mutable_runs_in(), text);
  if (rule.kind < value_kind::node_names)
    option.set(to, COPPICE_TRY(parse_option_value(rule, text, text)));
  else
    for (auto part : split(text, ','))
      option.set(to, COPPICE_TRY(parse_option_value(rule, trim(part), text)));
  if (rule.kind == value_kind::readonly_file)
    to.mutable_exec()
      ->mutable_files()
      ->mutable_inputs()
      ->rbegin()
      ->set_is_readonly(true);
  return ok();
}

std::string export_task_options() {
  auto kinds
    = split("text bytes path file readonly_file flag count priority "
            "factor duration size ram gpus signal stop_signal retry_rule "
            "image variable node_name node_names error_codes exit_codes",
            ' ');
  auto shapes = split("single list table flag", ' ');
  std::string out;
  for (auto& x : task_option_table())
    out += fmt::format("{}\t{}\t{}\t{}\t{}\t{}\t{}\t{}\t{}\n", x.key, x.path,
                       kinds.at(std::to_underlying(x.value.kind)),
                       shapes.at(std::to_underlying(x.value.shape)),
                       x.value.placeholder, x.value.min, is_for_commands(x),
                       join(x.requires_any, " "), x.help);
  return out;
}

void drop_overridden_defaults(const proto::TaskSpec& defaults,
                              proto::TaskSpec& x) {
  drop_contradicted(defaults.labels_size(), *x.mutable_labels(),
                    labels_contradict);
  drop_contradicted(defaults.pools_size(), *x.mutable_pools(),
                    pools_contradict);
}

result<int32_t> parse_priority(std::string_view text) {
  auto is_negative = text.starts_with('-');
  auto found = parse_count(text.substr(is_negative ? 1 : 0), {0, 9});
  if (!found)
    return refuse_value(text, "is not a whole number from -9 to 9");
  auto n = static_cast<int32_t>(found.value());
  return is_negative ? -n : n;
}

} // namespace coppice
