// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/figure.hpp"

#include "apps/render/text.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/percentile.hpp"
#include "runtime/text/size_text.hpp"

#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <cmath>

namespace coppice {

namespace {

std::string grouped_digits(size_t n) {
  auto out = std::to_string(n);
  for (auto at = out.size(); at > 3; at -= 3)
    out.insert(at - 3, 1, ',');
  return out;
}

/// Renders "1.7" or "44,100".
std::string measured_text(double x) {
  if (x >= 100)
    return grouped_digits(static_cast<size_t>(std::llround(x)));
  auto tenths = std::llround(x * 10);
  return std::to_string(tenths / 10) + '.' + std::to_string(tenths % 10);
}

std::string amount_text(const std::string& amount, bench_seconds elapsed) {
  auto seconds = elapsed.count();
  auto time = seconds < 1 ? measured_text(seconds * 1e3) + " ms"
                          : measured_text(seconds) + " s";
  return " (" + amount + " in " + time + ')';
}

} // namespace

std::string quantity_text(size_t n, const std::string& noun) {
  return grouped_digits(n) + ' ' + noun + (n == 1 ? "" : "s");
}

bench_figure task_rate_figure(size_t tasks, bench_seconds elapsed) {
  auto rate = static_cast<double>(tasks) / elapsed.count();
  return {.summary = measured_text(rate) + " tasks/s"
                     + amount_text(quantity_text(tasks, "task"), elapsed),
          .numbers = {{"tasksPerSecond", rate},
                      {"tasks", static_cast<double>(tasks)},
                      {"seconds", elapsed.count()}}};
}

bench_figure transfer_figure(size_t bytes, bench_seconds elapsed) {
  auto rate = std::round(static_cast<double>(bytes) / elapsed.count());
  return {.summary = render_bytes(static_cast<uint64_t>(rate)) + "/s"
                     + amount_text(render_bytes(bytes), elapsed),
          .numbers = {{"bytesPerSecond", rate},
                      {"bytes", static_cast<double>(bytes)},
                      {"seconds", elapsed.count()}}};
}

bench_figure latency_figure(const std::vector<latency_sample>& xs) {
  std::vector<double> to_start;
  std::vector<double> to_end;
  auto clocks_agree = true;
  for (auto& x : xs) {
    clocks_agree &= x.started_ms + 1 >= x.sent_ms && x.started_ms <= x.ended_ms;
    to_end.push_back(x.ended_ms - x.sent_ms);
    // The start lies in its millisecond, and between the client's two times.
    auto earliest = std::max(x.started_ms, x.sent_ms);
    auto latest = std::min(x.started_ms + 1, x.ended_ms);
    to_start.push_back((earliest + latest) / 2 - x.sent_ms);
  }
  bench_figure out{.numbers = {{"tasks", static_cast<double>(xs.size())}}};
  auto report = [&](const std::string& event, const std::vector<double>& ms) {
    auto median = out.numbers[event + "MedianMs"] = percentile(ms, 0.5);
    auto p99 = out.numbers[event + "P99Ms"] = percentile(ms, 0.99);
    return "median " + measured_text(median) + " ms, p99 " + measured_text(p99)
           + " ms from submit to " + event + " ("
           + quantity_text(xs.size(), "task") + ')';
  };
  out.summary = report("end", to_end);
  if (clocks_agree)
    out.summary = report("start", to_start);
  else
    out.warnings.emplace_back("start times are unknown, because a worker's "
                              "clock differs from this machine's");
  if (xs.size() < 100)
    out.warnings.emplace_back("with fewer than 100 tasks, p99 is the maximum");
  return out;
}

std::string render_figure(const std::string& name, const bench_figure& x) {
  std::string out;
  auto add = [&](const char* label, const std::string& text) {
    if (!text.empty())
      out += pad(out.empty() ? name : "", 10) + label + printable(text) + '\n';
  };
  add("", x.summary);
  add("failed: ", x.failure);
  add("skipped: ", x.skipped);
  add("limit: ", x.limit);
  for (auto& text : x.warnings)
    add("warning: ", text);
  return out;
}

std::string render_figure_json(const std::string& name, const bench_figure& x) {
  google::protobuf::Struct out;
  auto& fields = *out.mutable_fields();
  auto add = [&](const char* key, const std::string& text) {
    if (!text.empty())
      fields[key].set_string_value(text);
  };
  add("name", name);
  add("error", x.failure);
  add("skipped", x.skipped);
  add("limit", x.limit);
  for (auto& [key, value] : x.numbers)
    fields[key].set_number_value(std::round(value * 1e3) / 1e3);
  for (auto& text : x.warnings)
    fields["warnings"].mutable_list_value()->add_values()->set_string_value(
      text);
  return to_json(out) + '\n';
}

} // namespace coppice
