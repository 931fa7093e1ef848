// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Prints the times of schedules, to compare them with other programs. It reads
// lines "EXPRESSION<TAB>ZONE<TAB>AFTER<TAB>COUNT" and answers each with up to
// COUNT times after AFTER, both in Unix time, or with an error.

#include "runtime/calendar/cron.hpp"
#include "runtime/calendar/time_zones.hpp"

#include <cstdint>
#include <iostream>
#include <sstream>
#include <string>

namespace {

std::string answer(const std::string& line) {
  std::istringstream in{line};
  std::string expression;
  std::string name;
  int64_t after = 0;
  int count = 0;
  std::getline(in, expression, '\t');
  std::getline(in, name, '\t');
  if (!(in >> after >> count))
    return "error: a line has expression, zone, time and count";
  auto schedule = coppice::cron_expression::parse(expression);
  if (!schedule)
    return "error: " + schedule.error().message;
  auto zone = coppice::time_zone::find(name);
  if (!zone)
    return "error: " + zone.error().message;
  std::string result;
  for (; count > 0; --count) {
    auto next = schedule.value().next(after, zone.value());
    if (!next)
      break;
    after = *next;
    result += (result.empty() ? "" : " ") + std::to_string(after);
  }
  return result;
}

} // namespace

int main() {
  for (std::string line; std::getline(std::cin, line);)
    std::cout << answer(line) << '\n';
}
