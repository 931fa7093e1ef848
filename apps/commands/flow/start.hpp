// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Declares the options that only `flow start` has.
void declare_start_options(boost::program_options::options_description& x);

/// Refuses these options, for another action of `flow`.
result<> expect_no_start_options(const arguments& args);

result<action> prepare_start(const arguments& args);

} // namespace coppice
