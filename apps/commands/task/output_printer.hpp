// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/output/output_step.hpp"
#include "runtime/output/service_reader.hpp"

#include <functional>

namespace coppice {

/// Which annotations are printed on standard error. Notes about missing output
/// are always printed.
enum class output_notes { none, headings, all };

/// Prints output unchanged on standard output, and reports what is missing.
/// @param before_print Called after each reply of the cluster; may be null.
/// @returns `refused` if the end of the output is missing or, with
/// `from_first`,
///          if a file or pipe did not get the output of an undisturbed run;
///          `usage` if the output cannot be written.
exit_code print_output(context& ctx, output_order order, output_notes notes,
                       const std::function<void()>& before_print = nullptr);

/// Prints the output of a service in the same way, with all notes.
exit_code print_output(context& ctx, service_log_order order);

} // namespace coppice
