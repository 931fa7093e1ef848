// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/resources.hpp"

#include <fmt/format.h>

#include <bit>
#include <vector>

namespace coppice {

namespace {

uint64_t round_up_mib(uint64_t bytes, uint64_t steps_per_doubling,
                      uint64_t min_step) {
  constexpr uint64_t mib = 1 << 20;
  auto whole = bytes / mib + (bytes % mib == 0 ? 0 : 1);
  auto step = std::max(std::bit_floor(whole) / steps_per_doubling, min_step);
  return (whole + step - 1) / step * step;
}

} // namespace

uint64_t ram_to_book(uint64_t bytes) {
  return round_up_mib(bytes, 128, 1);
}

uint64_t ram_to_book_before_format_26(uint64_t bytes) {
  return round_up_mib(bytes, 8, 16);
}

std::string render_gpus(uint64_t thousandths) {
  return fmt::format("{}", static_cast<double>(thousandths) / whole_gpu);
}

std::string describe_amount(resource what, uint64_t amount) {
  if (what == resource::gpus)
    return render_gpus(amount) + (amount == whole_gpu ? " GPU" : " GPUs");
  auto n = std::to_string(amount);
  if (what == resource::slots)
    return n + (amount == 1 ? " slot" : " slots");
  // Rounded down only where that cannot hide a difference to a booked size.
  auto is_exact = amount > 0 && amount % 1'024 == 0;
  return is_exact || amount > uint64_t{128} << 10
           ? std::to_string(amount / 1'024) + " GiB"
           : n + " MiB";
}

std::string to_string(const resources& x) {
  std::vector<std::string> parts;
  for (auto what : all_resources)
    if (x[what] > (what == resource::slots && !x.is_plain() ? 1u : 0u))
      parts.push_back(describe_amount(what, x[what]));
  std::string out;
  for (size_t i = 0; i < parts.size(); ++i)
    out += (i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ") + parts[i];
  return out;
}

} // namespace coppice
