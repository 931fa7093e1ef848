// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Declares the options of a task that can be changed.
void declare_changeable(boost::program_options::options_description& x);

/// Returns an action that, for each task named in *args*, uploads the needed
/// files and sends *request*.
result<action> prepare_option_change(const arguments& args,
                                     proto::ChangeRequest request);

} // namespace coppice
