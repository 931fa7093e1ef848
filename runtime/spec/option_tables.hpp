// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

// The tables that describe the options of a task. The command line, definition
// files, the Python package and the reference are derived from them.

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

/// How one value of an option is written. config/node/task_options.cpp parses
/// each kind and exports its name, and sdk/python/coppice/_options.py converts
/// it.
enum class value_kind : uint8_t {
  text,
  bytes,
  path,
  /// The path of a `FileInput`.
  file,
  readonly_file,
  flag,
  count,
  priority,
  factor,
  duration,
  size,
  /// A size, or `none`.
  ram,
  /// A count, or a fraction below 1.
  gpus,
  signal,
  stop_signal,
  retry_rule,
  image,
  /// `KEY=VALUE`.
  variable,
  node_name,
  // The rest are separated by commas.
  node_names,
  error_codes,
  exit_codes,
};

/// How many values an option takes.
enum class option_shape : uint8_t {
  single,
  /// A list in a file; repeated on the command line.
  list,
  /// A table in a file; repeated as NAME=VALUE on the command line.
  table,
  /// True or false in a file; without a value on the command line.
  flag,
};

/// What users may write for an option.
struct option_value {
  value_kind kind = value_kind::text;
  /// Stands for the value in the help: `TIME`.
  const char* placeholder = "";
  option_shape shape = option_shape::single;
  /// The range of a count, or of a duration in milliseconds.
  uint64_t min = 0;
  uint64_t max = 0;
};

/// A parsed value. Flags and enums are integers.
using field_value
  = std::variant<std::string, int64_t, double, std::chrono::milliseconds>;

/// A field of a spec, and the option that sets it.
struct option_field {
  /// The option's key in definition files; empty if no key sets this field. An
  /// option that sets several fields has a row for each.
  std::string_view key;
  /// Path in the spec: `exec.files.outputs`. Errors about the field begin with
  /// it.
  std::string_view path;
  /// Sets the field, or appends to it if it is a list.
  void (*set)(proto::TaskSpec&, const field_value&) = nullptr;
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
  option_value value{};
  /// Null unless the row declares a task option, which `coppice run` and
  /// definition files then accept.
  const char* help = nullptr;
};

std::span<const option_field> option_fields();

/// Returns the fields that a change can set. They include the name and the
/// start time, which have no key in definition files.
std::span<const option_field> changeable_fields();

} // namespace coppice
