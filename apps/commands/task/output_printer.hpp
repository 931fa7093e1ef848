// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/output/output_step.hpp"
#include "runtime/output/service_reader.hpp"

#include <functional>

namespace coppice {

/// What goes to standard error, besides notes on missing output.
enum class output_notes { none, headings, all };

/// Prints output unchanged on standard output, and reports what is missing.
/// @param before_print Called after each reply of the cluster; may be null.
/// @returns `refused` if the end of the output is missing, `usage` if it cannot
///          be written.
exit_code print_output(context& ctx, output_order order, output_notes notes,
                       const std::function<void()>& before_print = nullptr);

/// Does the same for a service, with all notes.
exit_code print_output(context& ctx, service_log_order order);

} // namespace coppice
