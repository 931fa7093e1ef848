// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/event/failed_events.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

bool is_task_event(std::string_view name) {
  return name.starts_with(task_ended_prefix)
         || name.starts_with(task_failed_prefix);
}

result<> check_task_event(const std::string& name) {
  if (is_name(name.substr(name.find(':') + 1), 128))
    return ok();
  return error{
    ec::invalid_argument,
    in_quotes(name)
      + " is not an event; use task-ended:PRODUCT or task-failed:PRODUCT"};
}

result<> check_failed_event(const std::string& name) {
  auto of = name.substr(failed_prefix.size());
  auto slash = of.find('/');
  if (of == "*"
      || (slash != of.npos && is_name(of.substr(0, slash), 128)
          && (of.substr(slash) == "/*" || is_name(of.substr(slash + 1), 64))))
    return ok();
  return error{ec::invalid_argument,
               in_quotes(name)
                 + " is not an event; use failed:*, failed:PRODUCT/* or "
                   "failed:PRODUCT/NAME"};
}

std::vector<std::string> failed_events(const std::string& of) {
  std::string prefix{failed_prefix};
  return {prefix + '*', prefix + of.substr(0, of.find('/')) + "/*",
          prefix + of};
}

bool has_wider_event(const proto::Schedule& rules, const std::string& event) {
  if (event.starts_with(task_failed_prefix))
    return std::ranges::count(rules.on(), "failed:*") > 0
           || std::ranges::count(rules.on(),
                                 std::string{task_ended_prefix}
                                   + event.substr(task_failed_prefix.size()))
                > 0;
  if (!event.starts_with(failed_prefix))
    return false;
  for (auto& wider : failed_events(event.substr(failed_prefix.size())))
    if (std::ranges::find(rules.on(), wider) != rules.on().end())
      return wider != event;
  return false;
}

bool is_alert(const proto::Schedule& rules) {
  return std::ranges::any_of(rules.on(), [](auto& x) {
    return x.starts_with(failed_prefix) || x.starts_with(task_failed_prefix);
  });
}

bool is_about_failure(const std::string& event_data) {
  auto name = event_value(event_data, "name");
  return name.starts_with(failed_prefix) || name.starts_with(task_failed_prefix)
         || (name.starts_with(ended_prefix)
             && !event_value(event_data, "alert").empty());
}

} // namespace coppice
