// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns a line with the keys that differ between two triggers or calendars.
std::vector<std::string> describe_changes(const google::protobuf::Message& old,
                                          const google::protobuf::Message& x);

/// Describes the differences between two flows, with a line for each changed
/// job.
std::vector<std::string> describe_changes(proto::Flow old, proto::Flow x);

} // namespace coppice
