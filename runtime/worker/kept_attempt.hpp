// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/task_id.hpp"

#include <cstdint>
#include <map>

namespace coppice {

/// A command that an earlier incarnation has left with the launcher.
struct kept_attempt {
  booking booked() const {
    booking out{size_of(note.spec()),
                {note.devices().begin(), note.devices().end()}};
    out.product = note.ref().task().product();
    return out;
  }

  uint64_t launch_id = 0;
  proto::AttemptNote note;
  /// Why the command was told to stop, if it was.
  proto::Reason stop = proto::REASON_UNSPECIFIED;
};

/// The latest folder of a task on this node that a later attempt can use.
struct reusable_folder {
  uint32_t attempt = 0;
  /// The folder has work that is not in the file store.
  bool is_unsaved = false;
};

using reusable_folders = std::map<task_id, reusable_folder>;

} // namespace coppice
