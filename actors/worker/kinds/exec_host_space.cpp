// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that keeps commands from filling the disk.

#include "actors/worker/kinds/exec_host.hpp"
#include "files/copies/work_disk.hpp"
#include "runtime/lease/cause.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/text/size_text.hpp"
#include "worker/folders/temporary_folder.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Interval between measurements of the folders while there is enough space.
constexpr std::chrono::steady_clock::duration calm_space_interval
  = std::chrono::minutes{1};

/// While space is short, the folders are measured again after such a change.
constexpr uint64_t min_space_change_bytes = uint64_t{1} << 20;

} // namespace

void exec_host_state::find_disks() {
  if (!options.room)
    return;
  auto reserve = options.room->reserve_bytes();
  spaces.push_back({options.room->dir(), disk_guard{reserve}});
  auto& temporary = temporary_folders_root();
  std::error_code err;
  // It may be a tmpfs that is smaller than the reserve.
  if (auto size = std::filesystem::space(temporary, err).capacity;
      !err && device_of(temporary) != device_of(options.room->dir()))
    spaces.push_back({temporary, disk_guard{std::min(reserve, size / 10)}});
}

void exec_host_state::begin_watching_space(const exec_attempt& x) {
  options.active->set_placed_bytes(x.start.folder, x.placed_bytes);
  // It may fill the disk to the same level as the command before it.
  for (auto& space : spaces)
    space.free_bytes = UINT64_MAX;
  auto runs_already = [&](auto& y) {
    return &y.second != &x && y.second.steps.phase() != command_phase::fetching;
  };
  if (std::ranges::any_of(attempts, runs_already))
    return;
  for (auto& space : spaces)
    if (!space.is_measuring) {
      space.guard.reset(&space == spaces.data() ? x.free_bytes_at_start
                                                : free_bytes_in(space.dir));
      space.measure_at = step.now + calm_space_interval;
    }
}

void exec_host_state::check_space(size_t disk) {
  auto& space = spaces[disk];
  if (attempts.empty() || space.is_measuring)
    return;
  auto free = free_bytes_in(space.dir);
  auto is_short = free < space.guard.min_free_bytes();
  if (!is_short)
    space.free_bytes = UINT64_MAX;
  auto [low, high] = std::minmax(free, space.free_bytes);
  if (step.now >= space.measure_at
      || (is_short && high - low >= min_space_change_bytes))
    start_measuring_space(disk, is_short && disk == 0);
}

void exec_host_state::start_measuring_space(size_t disk, bool clears_caches) {
  auto& space = spaces[disk];
  space.is_measuring = true;
  // Twice the margin, so that the next write does not make it short again.
  auto wanted = 2 * space.guard.margin_bytes();
  auto measure
    = [disk, dir = space.dir, clears_caches, wanted, room = options.room,
       environments = options.environments, active = options.active,
       host = caf::actor_cast<exec_host_actor>(self)] {
        if (clears_caches)
          room->clear_caches(wanted);
        if (clears_caches && environments)
          environments->prune(wanted);
        caf::anon_send(host, space_read{disk, active->measure(dir, 2)});
      };
  if (!options.threads || !run_in_own_thread(measure))
    measure();
}

void exec_host_state::on_space_read(size_t disk, const disk_reading& read) {
  auto& space = spaces[disk];
  space.is_measuring = false;
  space.free_bytes = read.free_bytes;
  space.measure_at
    = self->clock().now() + std::max(calm_space_interval, 100 * read.took);
  std::vector<disk_guard::command> running;
  for (auto& y : read.attempts)
    if (auto* x = find(y.launch_id);
        x && x->steps.phase() == command_phase::running)
      running.push_back({y.launch_id, y.user, y.bytes, y.placed_bytes});
  auto id = space.guard.find_culprit(read.free_bytes, running);
  if (!id || !is_disk_shared(space.dir))
    return;
  auto& size = *std::ranges::find(read.attempts, *id, &attempt_size::launch_id);
  handle(*id, [&](exec_attempt& x) {
    x.temporary_bytes = size.temporary_bytes;
    x.has_filled_other_disk = disk != 0;
    x.steps.on_fills_disk(
      step, "it was stopped because it was filling the disk of its node: it "
            "had written "
              + render_bytes(size.added_bytes()) + ", and only "
              + render_bytes(read.free_bytes) + " were left");
  });
}

bool exec_host_state::is_disk_shared(const std::filesystem::path& dir) const {
  return attempts.size() > 1 || options.has_other_disk_users(dir);
}

void exec_host_state::discard_files(exec_attempt& x,
                                    proto::FinishCommand::Item& end) {
  auto free = free_bytes_in(x.start.folder);
  auto min_free = spaces.empty() ? 0 : spaces[0].guard.min_free_bytes();
  auto keeps_folder = x.has_filled_other_disk || free >= min_free
                      || x.temporary_bytes >= min_free - free;
  // The next incarnation removes what it finds there.
  auto trash = x.start.folder.parent_path();
  trash.replace_filename("attempts.old");
  std::error_code err;
  std::filesystem::create_directories(trash, err);
  trash /= x.start.folder.filename();
  options.active->begin_removal();
  if (!keeps_folder) {
    log::warn("{} removes the folder of {}, which has filled the disk", name,
              to_string(x.start.key));
    end.mutable_error()->mutable_message()->append(removed_folder_hint);
    std::filesystem::rename(x.start.folder, trash, err);
    if (err) // On a full disk, even that may fail.
      remove_folder(x.start.folder);
  }
  // This does not wait until the end is durable, which needs disk space.
  auto remove = [folder = x.start.folder, trash, active = options.active] {
    remove_temporary_folder(folder);
    remove_folder(trash);
    active->end_removal();
  };
  if (!options.threads || !run_in_own_thread(remove))
    remove();
}

} // namespace coppice
