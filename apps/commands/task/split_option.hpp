// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/arguments.hpp"
#include "apps/cli/command.hpp"
#include "apps/cli/local_sheet.hpp"
#include "proto/api.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/text/user_text.hpp"

#include <boost/program_options/options_description.hpp>

#include <memory>
#include <optional>
#include <string>

namespace coppice {

/// Declares the options that make a command a distributed job.
void declare_split_options(boost::program_options::options_description& x);

/// Sets in *spec* how its work is split, if it is. Reads the file that
/// `--split` names.
result<> set_split(const arguments& args, proto::TaskSpec& spec);

/// Declares `--table-comments` and its opposite.
void declare_table_comments(boost::program_options::options_description& x);

/// Returns what those options say; `nullopt` if neither is given.
result<std::optional<bool>> table_comments(const arguments& args);

/// What `set_table` has found.
struct table_option {
  /// A line for the user about the file of items; may be empty.
  std::string note{};
  /// Null without `--table`.
  std::shared_ptr<local_sheet> sheet{};
};

/// Puts the rows of `--table` into a spec that is complete otherwise.
result<table_option> set_table(const arguments& args, proto::TaskSpec& spec);

/// Reads a file. `-` is the standard input, read through its existing
/// descriptor: it may be a socket or belong to another user, and part of it may
/// have been read already.
/// @param option Name of the option, for error messages.
result<std::string> read_input(const std::string& option,
                               const std::string& name);

/// Like `read_input`, followed by `read_user_text`.
result<std::string> read_text_input(const std::string& option,
                                    const std::string& name,
                                    nul_items list = nul_items::no);

/// Like `start_task`. Items that do not fit into the spec go to the store of
/// files.
cli_result<proto::SubmitReply::Item> start_with_items(context& ctx,
                                                      proto::TaskSpec spec);

} // namespace coppice
