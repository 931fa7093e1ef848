// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The options --product and --user of the commands that add or change a person.

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Declares --product and --user.
/// @param verb The subcommand that takes these options, for the help text; may
/// be
///             empty.
void declare_person(boost::program_options::options_description& x,
                    const std::string& verb);

bool has_person_options(const arguments& args);

/// Builds the change to person *name* from `--product` and `--user`.
result<proto::PersonCommand> read_person(const arguments& args,
                                         const std::string& name);

/// Sends the change to a person's products and account to the cluster.
exit_code send_person(context& ctx, const proto::PersonCommand& x);

} // namespace coppice
