// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/job_number.hpp"

#include <algorithm>
#include <array>
#include <charconv>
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

template <class T>
bool read_digits(std::string_view text, T& out) {
  auto* end = text.data() + text.size();
  auto [rest, code] = std::from_chars(text.data(), end, out);
  return code == std::errc{} && rest == end;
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
  if (uint32_t x = 0; read_digits(text, x))
    return task_id{static_cast<uint32_t>(x / short_sequences), 1,
                   x % short_sequences};
  if (!text.starts_with('1') && !text.starts_with('2'))
    return std::nullopt;
  auto [first, second] = long_widths[text[0] == '1' ? 0 : 1];
  task_id out;
  if (text.size() < 11 + first + second
      || !read_digits(text.substr(1, first), out.product)
      || !read_digits(text.substr(1 + first, second), out.binding)
      || !read_digits(text.substr(1 + first + second), out.sequence))
    return std::nullopt;
  return out;
}

} // namespace coppice::slurm
