// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/node_list.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

// What triggers know about an event: its name, and a JSON object.

namespace coppice {

/// Maximum size of the data of an event, in bytes.
inline constexpr size_t max_event_data = size_t{16} << 10;

/// Prefix of the event that follows the end of a run of a flow or trigger.
inline constexpr std::string_view ended_prefix = "ended:";

/// Prefix of the event with which users make nodes start a trigger at once.
inline constexpr std::string_view fired_prefix = "fired:";

/// Returns a JSON object with these names and texts, always in the same form.
std::string make_event_data(
  std::initializer_list<std::pair<const char*, std::string>> values);

/// Returns the name by which triggers know an event; empty if none can wait for
/// it.
std::string event_name(const proto::Event& x);

/// Returns the data of an event, as a JSON object.
std::string event_data(const proto::Event& x);

/// Returns a value from the data of an event; empty if there is none. Numbers
/// stay as written, also in lists and objects, which lose their white space.
/// @param path Names separated by dots: "order.id". A default may follow, as in
///             "order.id:-0", for a field that is missing, null or empty.
std::string event_value(const std::string& data, std::string_view path);

/// What a placeholder gives for a field that the event does not have.
enum class missing_field : uint8_t { fails, is_empty };

/// Returns the value of `{{event}}` or `{{event.PATH}}`.
/// @returns `not_found` for any other name, and `invalid_argument` for a
/// missing
///          field, or the result of a run if it is lost.
result<std::string>
event_placeholder(const std::string& data, std::string_view name,
                  missing_field rule = missing_field::fails);

/// Checks the data that a user sends with an event.
/// @returns `invalid_argument`
result<> check_event_data(const std::string& x);

/// Checks the name of an event that a user sends.
/// @returns `invalid_argument`
result<> check_own_event(const std::string& name);

/// Checks the name of an event that a trigger waits for, up to `ended:`.
/// @returns `invalid_argument`
result<> check_event(const std::string& name);

} // namespace coppice
