// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/gpu_binding.hpp"

#include "config/slurm/job_values.hpp"
#include "runtime/text/strings.hpp"

namespace coppice::slurm {

namespace {

/// Returns the number for *task* in a list such as `1*2,0x0`, which repeats.
std::optional<uint64_t> entry_for_task(std::string_view list, uint32_t task,
                                       int usual_base) {
  std::vector<std::pair<uint64_t, uint64_t>> entries;
  uint64_t total = 0;
  for (const std::string_view entry : split_list(list)) {
    auto star = entry.find('*');
    auto is_hex = entry.starts_with("0x");
    auto digits = entry.substr(0, star).substr(is_hex ? 2 : 0);
    auto value
      = coppice::parse_number<uint64_t>(digits, is_hex ? 16 : usual_base);
    auto count = star == entry.npos ? 1 : parse_number(entry.substr(star + 1));
    if (!value || count.value_or(0) == 0)
      return std::nullopt;
    entries.emplace_back(total += *count, *value);
  }
  for (auto [limit, value] : entries)
    if (task % total < limit)
      return value;
  return std::nullopt;
}

} // namespace

std::optional<words> bind_gpus(std::string_view binding, const words& gpus,
                               uint32_t task) {
  constexpr std::string_view verbose = "verbose";
  if (binding.starts_with(verbose))
    binding.remove_prefix(std::min(verbose.size() + 1, binding.size()));
  // Coppice does not know which GPUs are close to which processors.
  if (binding.empty() || binding == "none" || binding == "closest")
    return gpus;
  auto type = binding.substr(0, binding.find(':'));
  auto value = binding.substr(std::min(type.size() + 1, binding.size()));
  auto is_count = type == "single" || type == "per_task";
  auto number = is_count             ? parse_number(value)
                : type == "map_gpu"  ? entry_for_task(value, task, 10)
                : type == "mask_gpu" ? entry_for_task(value, task, 16)
                                     : std::nullopt;
  if (!number || (is_count && *number == 0))
    return std::nullopt;
  words out;
  for (size_t i = 0; i < gpus.size(); ++i)
    if (type == "single"     ? task / *number % gpus.size() == i
        : type == "per_task" ? i / *number == task
        : type == "map_gpu"  ? i == *number
                             : i < 64 && (*number >> i & 1) != 0)
      out.push_back(gpus[i]);
  if (out.empty() && !gpus.empty())
    out.push_back(gpus[0]); // As in Slurm.
  return out;
}

std::string warning_for_gpu_binding(std::string_view binding) {
  return bind_gpus(binding, {}, 0)
           ? ""
           : "--gpu-bind is ignored; write single:N, per_task:N, map_gpu:LIST "
             "or mask_gpu:LIST";
}

} // namespace coppice::slurm
