// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace coppice {

/// Identifies a task. Unique forever, and enough to find the shard that has it:
/// the binding *binding* of the *product* tells where it was accepted.
struct task_id {
  /// Number of the product, assigned when the cluster first sees its name.
  uint32_t product = 0;
  /// Binding of the product to a shard, counted from 1.
  uint32_t binding = 0;
  /// Order of acceptance in that binding, counted from 1.
  uint64_t sequence = 0;

  auto operator<=>(const task_id&) const = default;
};

/// Renders *x* as shown to users and in JSON: `PRODUCT.BINDING.SEQUENCE`.
/// @relates task_id
std::string to_string(const task_id& x);

/// Parses what `to_string` returned.
/// @returns `ec::invalid_argument` if *text* is anything else.
/// @relates task_id
result<task_id> parse_task_id(std::string_view text);

/// Length of an encoded task id.
/// @relates task_id
inline constexpr size_t task_key_size = 16;

/// Appends the 16 bytes of *x* to *key*, big-endian, so that keys sort like
/// ids.
/// @relates task_id
void append_key(std::string& key, const task_id& x);

/// Reads the 16 bytes that `append_key` wrote.
/// @pre `bytes.size() >= task_key_size`
/// @relates task_id
task_id task_id_from_key(std::string_view bytes);

} // namespace coppice

template <>
struct std::hash<coppice::task_id> {
  size_t operator()(const coppice::task_id& x) const noexcept {
    // Sequences are dense, so neighbours share cache lines and never collide.
    auto start = (uint64_t{x.product} << 32) + x.binding;
    return static_cast<size_t>(x.sequence + start * 0x9E3779B97F4A7C15ULL);
  }
};
