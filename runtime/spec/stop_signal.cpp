// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/stop_signal.hpp"

#include "runtime/spec/payload_check.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

namespace coppice {

namespace {

constexpr std::array<std::pair<std::string_view, int>, 8> stop_signals{
  {{"TERM", SIGTERM},
   {"INT", SIGINT},
   {"HUP", SIGHUP},
   {"QUIT", SIGQUIT},
   {"USR1", SIGUSR1},
   {"USR2", SIGUSR2},
   {"ALRM", SIGALRM},
   {"XCPU", SIGXCPU}}};

auto find_stop_signal(std::string_view text) {
  auto name = to_upper(text);
  if (name.starts_with("SIG"))
    name.erase(0, 3);
  return std::ranges::find_if(stop_signals,
                              [&](auto& x) { return x.first == name; });
}

} // namespace

result<std::string> parse_stop_signal(std::string_view text) {
  if (auto found = find_stop_signal(text); found != stop_signals.end())
    return std::string{found->first};
  return error{ec::invalid_argument,
               in_quotes(text)
                 + " is not one of the signals TERM, INT, HUP, QUIT, USR1, "
                   "USR2, ALRM and XCPU"};
}

int stop_signal_number(std::string_view name) {
  auto found = find_stop_signal(name);
  return found == stop_signals.end() ? SIGTERM : found->second;
}

result<> check_stop(const proto::TaskSpec& x) {
  if (auto& name = x.exec().stop_signal(); !name.empty())
    if (auto known = parse_stop_signal(name); !known)
      return bad_field("exec.stop_signal",
                       "is wrong: " + known.error().message);
  if (!x.timeouts().has_stop())
    return ok();
  if (!x.has_exec())
    return bad_field("timeouts.stop", "is only for commands");
  auto& asked = x.timeouts().stop();
  if (!check_duration("", asked) || to_milliseconds(asked).count() <= 0
      || to_milliseconds(asked) > std::chrono::hours{24})
    return bad_field("timeouts.stop", "must be from 1ms to 24h");
  return ok();
}

} // namespace coppice
