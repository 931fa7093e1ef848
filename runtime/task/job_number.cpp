// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/job_number.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace coppice::slurm {

namespace {

/// Task ids whose sequence and product are below these get short job ids.
constexpr uint64_t short_sequences = 10'000'000;
constexpr uint32_t short_products = 200;

/// A long job id begins with 1 or 2, which selects one of these pairs of digit
/// counts for product and binding. The remaining digits, at least ten, are the
/// sequence.
constexpr std::array<std::pair<size_t, size_t>, 2> long_widths{
  {{5, 2}, {10, 10}}};

std::string digits_of(uint64_t x, size_t width) {
  auto digits = std::to_string(x);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

} // namespace

std::string job_number(const task_id& x) {
  if (x.binding == 1 && x.product < short_products
      && x.sequence < short_sequences)
    return std::to_string(x.product * short_sequences + x.sequence);
  const size_t form = x.product < 100'000 && x.binding < 100 ? 0 : 1;
  return std::to_string(form + 1)
         + digits_of(x.product, long_widths[form].first)
         + digits_of(x.binding, long_widths[form].second)
         + digits_of(x.sequence, 10);
}

std::optional<task_id> parse_job_number(std::string_view text) {
  if (auto x = parse_number<uint32_t>(text))
    return task_id{static_cast<uint32_t>(*x / short_sequences), 1,
                   *x % short_sequences};
  if (!text.starts_with('1') && !text.starts_with('2'))
    return std::nullopt;
  auto [first, second] = long_widths[text[0] == '1' ? 0 : 1];
  if (text.size() < 11 + first + second)
    return std::nullopt;
  auto product = parse_number<uint32_t>(text.substr(1, first));
  auto binding = parse_number<uint32_t>(text.substr(1 + first, second));
  auto sequence = parse_number<uint64_t>(text.substr(1 + first + second));
  if (!product || !binding || !sequence)
    return std::nullopt;
  return task_id{*product, *binding, *sequence};
}

} // namespace coppice::slurm
