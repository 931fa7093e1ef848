// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/own_failures.hpp"

#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "storage/rows/spec_reader.hpp"

#include <string_view>

namespace coppice::state_machine {

namespace {

/// Returns whether an error is about how a command has ended, or what it has
/// left. Other errors are those of a node, or of a command that never started.
bool is_error_of_command(std::string_view code) {
  return code.starts_with("exit_") || code.starts_with("signal_")
         || code == out_of_memory_code || code == "missing_output"
         || code == "bad_output";
}

/// Returns whether an attempt began with restart files of an earlier one, which
/// may have been half written.
bool began_with_restart_files(context ctx, const task_id& id,
                              const proto::FinishCommand::Item& item) {
  if (item.resumed_bytes() < 0 && !item.taken_over().is_ahead())
    return false;
  auto spec = spec_reader{}.read(ctx.view, id);
  return spec && resumes(spec->exec());
}

} // namespace

bool is_own_failure(context ctx, const task_id& id, const proto::TaskRow& row,
                    const proto::FinishCommand::Item& item) {
  if (row.reason() == proto::ATTEMPT_TIMEOUT)
    return true;
  if (row.reason() != proto::ATTEMPT_FAILED || item.is_disk_full()
      || !is_error_of_command(item.error().code()))
    return false;
  if (has_saved_progress(ctx, id, row))
    return !item.out_of_memory();
  // A command that has exited with 0 could read its restart files.
  return item.exit_status() == 0 || !began_with_restart_files(ctx, id, item);
}

} // namespace coppice::state_machine
