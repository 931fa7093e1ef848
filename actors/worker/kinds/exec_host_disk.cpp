// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that distinguishes a failing or full disk from a
// failing command.

#include "actors/worker/kinds/exec_host.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/lease/cause.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/worker/folder_rules.hpp"

#include <sys/statvfs.h>

#include <cstdint>
#include <utility>

namespace coppice {

namespace {

/// Returns the usage of the disk of *folder*; unlimited free space if it cannot
/// be queried.
disk_usage usage_of_disk(const std::filesystem::path& folder) {
  struct statvfs x{};
  if (::statvfs(folder.c_str(), &x) != 0 || x.f_blocks == 0)
    return {0, UINT64_MAX};
  return {uint64_t{x.f_blocks} * x.f_frsize, uint64_t{x.f_bavail} * x.f_frsize,
          x.f_files == 0 || x.f_favail > 0};
}

std::string describe_full_disk(const std::filesystem::path& folder) {
  return "the disk of '" + to_valid_utf8(folder.string()) + "' is full";
}

} // namespace

bool has_full_disk(const exec_attempt& x) {
  return is_disk_full(usage_of_disk(x.start.folder));
}

bool exec_host_state::check_disk_space(exec_attempt& x,
                                       proto::FinishCommand::Item& end) {
  if (end.error().code() == filled_disk_code)
    return true;
  auto folder = x.start.folder.parent_path().parent_path();
  auto disk = usage_of_disk(folder);
  if (!is_disk_full(disk) || end.out_of_memory())
    return false;
  auto& message = *end.mutable_error()->mutable_message();
  auto own
    = measure_attempt(x.start.folder, {"", x.start.log_file, 0, x.placed_bytes},
                      device_of(folder));
  if (has_filled_disk(disk, own.added_bytes(), x.free_bytes_at_start)) {
    message += filled_disk_hint;
    x.temporary_bytes = own.temporary_bytes;
    return true;
  }
  message += "; " + describe_full_disk(folder);
  end.set_is_disk_full(true);
  suspect_folder = std::move(folder);
  if (!probe_disk())
    schedule_tick_by(self->clock().now() + std::chrono::seconds{1});
  return false;
}

void exec_host_state::fail_start(exec_attempt& x,
                                 proto::FinishCommand::Item end) {
  if (end.reason() != proto::REFUSED_BY_NODE) {
    suspect_folder = x.start.folder.parent_path().parent_path();
    if (auto written = probe_disk(); !written) {
      end = refused_by_node("its disk fails: " + written.error().message);
      schedule_tick_by(self->clock().now() + std::chrono::seconds{1});
    }
  }
  x.steps.on_not_started(step, std::move(end));
}

result<> exec_host_state::probe_disk() {
  auto file = suspect_folder / "probe";
  auto done = make_folders(suspect_folder);
  // A failing disk may accept a write, and refuse only its sync.
  if (done)
    done = replace_file(file, "\n");
  if (is_disk_full(usage_of_disk(suspect_folder)))
    done = error{ec::storage_failure, describe_full_disk(suspect_folder)};
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  options.disk->set_failure(commands_writer,
                            done ? ""
                                 : "it takes no tasks, because "
                                     + to_valid_utf8(done.error().message),
                            self->clock().now());
  if (done)
    suspect_folder.clear();
  return done;
}

} // namespace coppice
