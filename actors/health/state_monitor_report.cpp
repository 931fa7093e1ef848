// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the STATE_MONITOR.

#include "actors/health/state_monitor.hpp"
#include "actors/state_report.hpp"

#include <fmt/format.h>

#include <functional>

namespace coppice {

std::string inspect_state(const state_monitor_state& x) {
  state_report out;
  using enum state_monitor_state::phase;
  out.line(x.at == registered ? "it is registered with the information centre"
           : x.at == registering
             ? "it is registering with the information centre"
             : "it is searching for the information centre");
  if (x.at != registered && !x.last_refusal.empty())
    out.line("last refusal: " + x.last_refusal);
  out.line(x.describe_age());
  out.nodes(x.cache->rows());
  out.list("problems of this node", x.options.troubles->get(), std::identity{});
  out.line(fmt::format("parts that follow the list: {}", x.listeners.size()));
  return out.text();
}

} // namespace coppice
