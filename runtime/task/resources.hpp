// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstdint>
#include <string>

namespace coppice {

/// The types of resource, from the most plentiful to the scarcest.
enum class resource : uint8_t { slots, ram, gpus };

inline constexpr std::array all_resources{resource::slots, resource::ram,
                                          resource::gpus};

/// GPUs are counted in thousandths, so that tasks can share one.
inline constexpr uint32_t whole_gpu = 1'000;

/// An amount of slots, memory and GPUs that a task needs or a worker has.
struct resources {
  resources() = default;

  resources(uint32_t n, uint64_t mib = 0, uint32_t devices = 0, // NOLINT
            uint32_t thousandths = 0)
    : slots(n),
      milli_gpus(devices * whole_gpu + thousandths),
      ram_mib(mib) {}

  resources& operator+=(const resources& x) {
    return *this = {slots + x.slots, ram_mib + x.ram_mib, 0,
                    milli_gpus + x.milli_gpus};
  }

  friend resources operator+(resources x, const resources& y) {
    return x += y;
  }

  friend resources operator*(const resources& x, uint32_t n) {
    return {x.slots * n, x.ram_mib * n, 0, x.milli_gpus * n};
  }

  /// Returns these resources minus *x*, with each amount clamped at zero.
  resources less(const resources& x) const {
    return {slots - std::min(slots, x.slots),
            ram_mib - std::min(ram_mib, x.ram_mib), 0,
            milli_gpus - std::min(milli_gpus, x.milli_gpus)};
  }

  /// Returns the smaller amount of each resource.
  resources at_most(const resources& x) const {
    return less(less(x));
  }

  bool covers(const resources& x) const {
    return slots >= x.slots && ram_mib >= x.ram_mib
           && milli_gpus >= x.milli_gpus;
  }

  /// Returns whether it is a single slot, as for a task that asks for nothing.
  bool is_plain() const {
    return slots == 1 && ram_mib == 0 && milli_gpus == 0;
  }

  /// Returns the scarcest resource whose amount is above zero.
  resource scarcest() const {
    return milli_gpus > 0 ? resource::gpus
           : ram_mib > 0  ? resource::ram
                          : resource::slots;
  }

  uint64_t operator[](resource x) const {
    return x == resource::slots ? slots
           : x == resource::ram ? ram_mib
                                : milli_gpus;
  }

  uint32_t whole_gpus() const {
    return milli_gpus / whole_gpu;
  }

  /// Returns the thousandths beyond `whole_gpus`.
  uint32_t gpu_part() const {
    return milli_gpus % whole_gpu;
  }

  auto operator<=>(const resources&) const = default;

  uint32_t slots = 0;
  uint32_t milli_gpus = 0;
  uint64_t ram_mib = 0;
};

/// Returns the MiB that are booked for a task with *bytes* of RAM: rounded up
/// by less than 1 %, so that there are few classes. A worker rounds its own
/// memory in the same way. Classes are stored, so the result must never change.
uint64_t ram_to_book(uint64_t bytes);

/// Like `ram_to_book`, but with eight sizes per doubling, as in older formats.
uint64_t ram_to_book_before_format_26(uint64_t bytes);

/// Renders thousandths of GPUs as a number: "2", "0.25".
std::string render_gpus(uint64_t thousandths);

/// Renders an amount for users: "3 slots", "8 GiB", "1 GPU".
std::string describe_amount(resource what, uint64_t amount);

/// Renders *x* for users: "4 slots, 8 GiB and 1 GPU". Omits a single slot if
/// there is also memory or a GPU.
/// @relates resources
std::string to_string(const resources& x);

} // namespace coppice
