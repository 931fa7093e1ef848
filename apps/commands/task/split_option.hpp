// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/arguments.hpp"
#include "apps/cli/command.hpp"
#include "proto/api.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <boost/program_options/options_description.hpp>

#include <string>

namespace coppice {

/// Declares the options that make a command a distributed job.
void declare_split_options(boost::program_options::options_description& x);

/// Sets in *spec* how its work is split, if it is. Reads the file that
/// `--split` names.
result<> set_split(const arguments& args, proto::TaskSpec& spec);

/// Puts the rows of `--table` into a spec that is complete otherwise.
/// @returns A line for the user about the file of items; may be empty.
result<std::string> set_table(const arguments& args, proto::TaskSpec& spec);

/// Reads a file. `-` is the standard input, read through its existing
/// descriptor: it may be a socket or belong to another user, and part of it may
/// have been read already.
/// @param option Name of the option, for error messages.
result<std::string> read_input(const std::string& option,
                               const std::string& name);

/// Like `start_task`. Items that do not fit into the spec go to the store of
/// files. That is the second choice, since older workers cannot run such a job.
bool start_with_items(context& ctx, proto::TaskSpec spec,
                      proto::SubmitReply::Item& out, exit_code& code);

} // namespace coppice
