// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/toml_reader.hpp"
#include "proto/command.pb.h"

namespace coppice {

/// Reads the section `trigger`: the schedule of the file's flow, and sections
/// with the names of triggers.
void read_triggers(toml_reader& in, const toml_value& x, proto::Flow& flow,
                   proto::DefinitionCommand& out);

void read_calendars(toml_reader& in, const toml_value& x,
                    proto::DefinitionCommand& out);

} // namespace coppice
