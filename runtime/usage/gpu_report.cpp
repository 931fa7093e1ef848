// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/gpu_report.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

std::vector<std::string_view> split_trimmed(std::string_view text,
                                            char separator) {
  auto out = split(text, separator);
  for (auto& x : out)
    x = trim(x, ascii_white_space);
  return out;
}

/// Returns 0 for what a GPU does not report, such as "[N/A]".
uint32_t gpu_number(std::string_view text) {
  return leading_number<uint32_t>(text).value_or(0);
}

} // namespace

std::vector<std::string> gpu_report_command() {
  return {"nvidia-smi",
          "--query-gpu=index,uuid,utilization.gpu,memory.used,memory.total",
          "--format=csv,noheader,nounits"};
}

std::optional<proto::GpuUsage>
read_gpu_report(std::string_view report,
                const std::vector<std::string>& devices) {
  proto::GpuUsage out;
  uint32_t found = 0;
  for (auto& line : split_trimmed(report, '\n')) {
    auto cells = split_trimmed(line, ',');
    if (cells.size() != 5 || std::ranges::none_of(devices, [&](auto& x) {
          return x == cells[0]
                 || (x.starts_with("GPU-") && cells[1].starts_with(x));
        }))
      continue;
    ++found;
    out.set_percent(out.percent() + std::min(gpu_number(cells[2]), 100u));
    out.set_memory_bytes(out.memory_bytes()
                         + (uint64_t{gpu_number(cells[3])} << 20));
    out.set_total_memory_bytes(out.total_memory_bytes()
                               + (uint64_t{gpu_number(cells[4])} << 20));
  }
  if (found == 0)
    return std::nullopt;
  out.set_percent(out.percent() / found);
  return out;
}

} // namespace coppice
