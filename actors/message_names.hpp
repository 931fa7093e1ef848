// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Describes the messages of actors for `top` and `trace`.

#include "runtime/task/task_id.hpp"

#include <caf/type_erased_tuple.hpp>

#include <string>
#include <typeinfo>

namespace coppice {

/// Returns the name of a C++ type without its namespaces.
std::string type_name(const std::type_info& x);

/// Returns the name of the kind of *x*: one string per kind, never removed.
const std::string* lasting_name(const caf::type_erased_tuple& x);

/// Returns the kind of *x* and the length of its longest list, but no content.
std::string describe_message(const caf::type_erased_tuple& x);

/// Returns whether *x* has the id of a task anywhere.
bool mentions(const caf::type_erased_tuple& x, const task_id& task);

} // namespace coppice
