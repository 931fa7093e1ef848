// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/invariant.hpp"
#include "runtime/spec/option_tables.hpp"
#include "runtime/text/duration.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>

namespace coppice::field_setter {

template <class T>
T number_in(const field_value& x) {
  using stored = std::conditional_t<std::is_same_v<T, double>, double, int64_t>;
  return static_cast<T>(std::get<stored>(x));
}

template <class T>
void store(T& to, const field_value& x) {
  if constexpr (std::is_same_v<T, std::string>)
    to = std::get<std::string>(x);
  else if constexpr (std::is_same_v<T, uint32_t>)
    to = number_in<T>(x);
  else if constexpr (std::is_same_v<T, google::protobuf::Duration>)
    to = to_proto(std::get<std::chrono::milliseconds>(x));
  else if constexpr (std::is_same_v<T, proto::FileInput>)
    store(*to.mutable_path(), x);
  else if constexpr (requires { to.Add(); })
    store(*to.Add(), x);
  else
    COPPICE_ASSERT(!std::is_class_v<T>); // Other messages have no single value.
}

} // namespace coppice::field_setter

/// Expands to the columns `path` and `set` of an `option_field`:
/// `COPPICE_FIELD(exec, files, outputs)`. The setter does not use reflection,
/// whose first use costs a command two thirds as much as its whole start.
#define COPPICE_FIELD(...)                                                     \
  COPPICE_FIELD_PICK(__VA_ARGS__, COPPICE_FIELD_3, COPPICE_FIELD_2,            \
                     COPPICE_FIELD_1, )                                        \
  (__VA_ARGS__)

// clang-format off
#define COPPICE_FIELD_PICK(a, b, c, macro, ...) macro
#define COPPICE_FIELD_1(a) #a, COPPICE_FIELD_SETTER(spec, a)
#define COPPICE_FIELD_2(a, b) #a "." #b, COPPICE_FIELD_SETTER(*spec.mutable_##a(), b)
#define COPPICE_FIELD_3(a, b, c) #a "." #b "." #c, COPPICE_FIELD_SETTER(*spec.mutable_##a()->mutable_##b(), c)
// clang-format on

#define COPPICE_FIELD_SETTER(parent, name)                                     \
  [](auto& spec, const field_value& x) -> void {                               \
    auto& in = (parent);                                                       \
    if constexpr (requires { in.mutable_##name(); })                           \
      field_setter::store(*in.mutable_##name(), x);                            \
    else                                                                       \
      in.set_##name(field_setter::number_in<decltype(in.name())>(x));          \
  }
