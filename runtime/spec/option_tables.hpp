// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

// The tables that describe the options of a task. Their values are parsed in
// config/node/task_options.cpp.

namespace coppice {

/// When a change of an option takes effect.
enum class change_timing : uint8_t { refused, at_once, next_attempt };

/// The tasks that have an option.
enum class option_scope : uint8_t {
  /// Runs of flows, too.
  all,
  tasks,
  commands,
  requests,
  texts,
  distributed_jobs,
};

/// How a change replaces a value, and what the task's history shows of it.
enum class value_form : uint8_t {
  /// The history shows the old and the new value.
  plain,
  /// Like *plain*, and the defaults of other options depend on the value.
  basis,
  /// The history shows only the new value.
  files,
  /// Like *files*, but a change replaces single entries and removes none.
  entries,
  /// Too long or too private for the history.
  content,
};

/// A field of a spec, and the option that sets it.
struct option_field {
  /// The option's key in definition files; empty if no key sets this field. An
  /// option that sets several fields has a row for each.
  std::string_view key;
  /// Path in the spec: `exec.files.outputs`. Errors about the field begin with
  /// it.
  std::string_view path;
  /// Whether a different value can change the task's result. If not, a job
  /// keeps its checkpoint when its run is retried with a different value.
  bool changes_result = true;
  change_timing timing = change_timing::refused;
  option_scope scope = option_scope::tasks;
  value_form form = value_form::plain;
  /// Keys of the options that this option depends on. At least one must be set.
  std::array<std::string_view, 3> requires_any{};
  /// Called by `check_spec`, whether or not the field is set. Null if any value
  /// is valid, or if it is checked with the message that contains it.
  result<> (*check)(const proto::TaskSpec&) = nullptr;
};

std::span<const option_field> option_fields();

/// Returns the fields that a change can set. They include the name and the
/// start time, which have no key in definition files.
std::span<const option_field> changeable_fields();

/// A feature of workers that older versions do not have.
struct worker_capability {
  /// Workers announce it as this label, and classes of tasks require it. It is
  /// stored and sent, so it never changes.
  std::string_view label;
  bool (*is_needed_by)(const proto::TaskSpec&);
  /// The message that explains why a task waits if no worker has the
  /// capability.
  std::string_view if_missing;
};

/// Returns the capabilities of this version's workers, newest first. A worker
/// that has one has all older ones.
std::span<const worker_capability> worker_capabilities();

} // namespace coppice
