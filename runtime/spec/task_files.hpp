// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <chrono>
#include <string>
#include <vector>

// The files that a command gets and leaves.

namespace coppice {

/// Returns whether a command has inputs, outputs or files to resume from, and
/// so works in a folder that has nothing else.
bool has_files(const proto::ExecPayload& x);

bool has_readonly_inputs(const proto::TaskFiles& x);

/// Returns whether files in its folder are the checkpoint of a command.
inline bool resumes(const proto::ExecPayload& x) {
  return x.files().resume_size() > 0;
}

/// Returns the least time between copies of those files; 0 if there are none.
std::chrono::milliseconds resume_period(const proto::ExecPayload& x);

/// Returns whether a command is expected to save when it is told to stop.
bool saves_when_stopped(const proto::TaskSpec& x);

/// Returns whether a task `resumes`, or says how to stop it.
bool has_resume_options(const proto::TaskSpec& x);

/// Returns whether it, or any job in it, needs the store of files. Older
/// managers and workers would ignore that.
bool uses_files(const proto::TaskSpec& x);

/// Returns the stored trees that it names, sorted and each once.
std::vector<std::string> trees_of(const proto::TaskSpec& x);
std::vector<std::string> trees_of(const proto::DefinitionCommand& x);
std::vector<std::string> trees_of(const proto::DefinitionRow& x);

/// Returns whether a job has inputs that earlier jobs have yet to give it.
bool awaits_outputs(const proto::TaskSpec& x);

/// Returns whether a job of a flow has pieces.
bool is_split(const proto::FlowJob& x);

/// Checks the files of a command, whether they are stored or not.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_files(const proto::ExecPayload& x);

/// Checks that no input is left on the user's machine.
/// @returns `invalid_argument`
result<> check_stored(const proto::TaskSpec& x);
result<> check_stored(const proto::DefinitionCommand& x);

/// Returns its inputs, and the files of its environment.
std::vector<const proto::FileInput*> all_inputs_of(const proto::ExecPayload& x);

} // namespace coppice
