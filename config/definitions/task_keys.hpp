// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/toml_reader.hpp"
#include "proto/task.pb.h"

#include <functional>
#include <string>

namespace coppice {

/// Reads the keys of a task from the section of a job or a trigger.
class task_reader {
public:
  /// @param in Must outlive this object, and so must *section* and *out*.
  task_reader(toml_reader& in, const toml_value& section, proto::TaskSpec& out);

  /// Reads `[defaults]`. Skips the options for commands unless this task is a
  /// command or script. Call this before any other key is read.
  void read_defaults(const toml_value& defaults);

  /// Returns the readers for the keys that define what the task runs, and how.
  toml_reader::key_readers keys();

  /// Completes the task. Call it after all keys were read.
  /// @param path Key of the section.
  void finish(const std::string& path);

  /// Returns whether the section has a command or a script.
  bool is_command() const;

private:
  toml_reader::key_readers work_key_readers();

  void read_command(const std::string& key, const toml_value& x);

  void read_request(const std::string& key, const toml_value& x);

  toml_reader& in_;

  const toml_value& section_;

  proto::TaskSpec& out_;

  proto::TaskSpec defaults_;
};

/// Returns a reader for a priority key, which passes the value to *set*.
toml_reader::key_reader priority_key(toml_reader& in,
                                     std::function<void(int32_t)> set);

/// Returns whether *x* has something to run: a kind or a payload.
bool has_work(const proto::TaskSpec& x);

} // namespace coppice
