// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <chrono>
#include <string>
#include <vector>

// The input, output and resume files of a command.

namespace coppice {

/// Returns whether a command has inputs, outputs or files to resume from, and
/// so works in a folder that has nothing else.
bool has_files(const proto::ExecPayload& x);

bool has_readonly_inputs(const proto::TaskFiles& x);

/// Returns whether each piece gets other files of this input.
inline bool is_for_one_piece(const proto::FileInput& x) {
  return x.is_split() || x.is_row() || x.is_each();
}

/// Returns whether a command uses `--resume`: files in its folder are its
/// checkpoint.
inline bool resumes(const proto::ExecPayload& x) {
  return x.files().resume_size() > 0;
}

/// Returns the minimum time between periodic saves of the resume files; 0 if
/// there are no periodic saves.
std::chrono::milliseconds resume_period(const proto::ExecPayload& x);

/// Returns whether a command is expected to save when it is told to stop.
bool saves_when_stopped(const proto::TaskSpec& x);

/// Returns whether a task, or any job in it, needs the file store.
bool uses_files(const proto::TaskSpec& x);

/// Returns the ids of the stored trees that *x* refers to, sorted and unique.
std::vector<std::string> trees_of(const proto::TaskSpec& x);
std::vector<std::string> trees_of(const proto::DefinitionCommand& x);
std::vector<std::string> trees_of(const proto::DefinitionRow& x);

/// Returns whether a job has inputs that are still to be filled from the
/// outputs of earlier jobs, and so needs `gather_inputs`.
bool awaits_outputs(const proto::TaskSpec& x);

/// Returns whether a job of a flow has pieces.
bool is_split(const proto::FlowJob& x);

/// Checks the files of a command, whether they are stored or not.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_files(const proto::ExecPayload& x);

/// Checks that all inputs have been uploaded to the file store.
/// @returns `invalid_argument`
result<> check_stored(const proto::TaskSpec& x);
result<> check_stored(const proto::DefinitionCommand& x);

/// Returns the inputs of a command, and the files of its environment.
std::vector<const proto::FileInput*> all_inputs_of(const proto::ExecPayload& x);

/// Returns the trees of the inputs that are copied into the folder as a whole.
std::vector<std::string> copied_trees(const proto::TaskFiles& x);

/// Returns whether a change leaves a command with `--resume`, and with other
/// restart files or outputs than it had.
bool renames_saved_files(const proto::TaskFiles& before,
                         const proto::TaskFiles& after);

} // namespace coppice
