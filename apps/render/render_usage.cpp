// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render_usage.hpp"

#include "runtime/text/size_text.hpp"
#include "runtime/usage/usage_track.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <string_view>

namespace coppice {

namespace {

/// Plots the value of each step as one line of at most 60 characters.
/// @param top The top of the scale; it is raised if a value is higher.
std::string plot_line(const proto::UsageSeries& x, double top,
                      const auto& value_of) {
  constexpr std::string_view ramp = "_.:-=+*#";
  auto columns = std::min(x.steps_size(), 60);
  std::vector<double> peaks(static_cast<size_t>(columns));
  for (auto i = 0; i < x.steps_size(); ++i) {
    auto& peak = peaks[static_cast<size_t>(i * columns / x.steps_size())];
    peak = std::max(peak, static_cast<double>(value_of(i)));
    top = std::max(top, peak);
  }
  std::string out;
  for (auto peak : peaks)
    out += ramp[top > 0 ? static_cast<size_t>(
                            std::lround(peak / top * (ramp.size() - 1)))
                        : 0];
  return out;
}

std::string time_until(unix_ms at, unix_ms now) {
  return render_duration(std::max<int64_t>(at - now, 0)) + ", at "
         + render_time(at);
}

} // namespace

std::vector<std::pair<std::string, std::string>>
usage_lines(const proto::Task& x, const proto::UsageSeries& series,
            unix_ms now) {
  std::vector<std::pair<std::string, std::string>> out;
  if (x.estimated_end_ms() != 0)
    out.emplace_back("estimate", "at this pace it ends in "
                                   + time_until(x.estimated_end_ms(), now));
  if (x.deadline_ms() != 0)
    out.emplace_back("limit",
                     "it times out in " + time_until(x.deadline_ms(), now));
  if (!x.has_usage())
    return out;
  auto& use = x.usage();
  auto ram = use.booked_ram_bytes();
  out.emplace_back(
    "cpu", fmt::format("{} of {} booked; {} of processor time so far",
                       render_cpus(use.cpus()), use.booked_cpus(),
                       render_duration(static_cast<int64_t>(use.cpu_ms()))));
  out.emplace_back("", plot_line(series, use.booked_cpus(), [&](int i) {
                     return cpus_in_step(series, i);
                   }));
  out.emplace_back("memory",
                   render_bytes(use.memory_bytes())
                     + (ram > 0 ? " of " + render_bytes(ram) + " booked" : ""));
  out.emplace_back("", plot_line(series, static_cast<double>(ram), [&](int i) {
                     return series.steps(i).memory_bytes();
                   }));
  if (auto& gpu = use.gpu(); use.has_gpu()) {
    out.emplace_back("gpu",
                     fmt::format("{}% load; {} of {}", gpu.percent(),
                                 render_bytes(gpu.memory_bytes()),
                                 render_bytes(gpu.total_memory_bytes())));
    out.emplace_back("", plot_line(series, 100, [&](int i) {
                       return series.steps(i).gpu_percent();
                     }));
  }
  out.emplace_back("wrote", use.output_ms() == 0
                              ? "no output so far"
                              : "its last output "
                                  + render_age(use.output_ms(), now) + " ago");
  return out;
}

std::string render_cpus(double x) {
  return fmt::format("{:.2f}", x);
}

} // namespace coppice
