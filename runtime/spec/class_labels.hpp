// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <string>
#include <vector>

// How the label rules of a task are stored in its class. The state machine
// accepts 16 labels of 200 bytes, but a task has more rules than that if it has
// many secrets, or 16 rules and a capability.

namespace coppice {

/// Limit for `packed_size`: 16 chunks of 200 bytes, less their prefixes.
inline constexpr size_t max_packed_label_bytes = 3'168;

/// Returns the size of the distinct *rules*, joined with commas.
size_t packed_size(std::vector<std::string> rules);

/// Returns the labels to store for *rules*. Up to 16 distinct rules are stored
/// as they are. More are joined with commas and cut into chunks that begin with
/// `+0` to `+f`. A chunk is not a valid rule, so a leader that does not know
/// this encoding gives such tasks to no worker.
/// @pre The rules are valid, and their `packed_size` is within the limit.
std::vector<std::string> pack_class_labels(std::vector<std::string> rules);

/// Returns the rules that stored *labels* stand for.
/// @pre They are sorted, as in a `ClassRow`.
std::vector<std::string> unpack_class_labels(std::vector<std::string> labels);

} // namespace coppice
