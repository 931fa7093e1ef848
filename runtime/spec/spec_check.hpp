// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/spec/kind_table.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

inline constexpr size_t max_idempotency_key_bytes = 256;

/// Product of a spec that names none.
inline constexpr std::string_view default_product = "default";

/// An empty name passes.
result<> check_product_name(std::string_view product);

/// Returns the product of *spec*.
std::string_view effective_product(const proto::TaskSpec& spec);

/// Returns the product of an encoded spec, without parsing anything else.
/// @returns `ec::invalid_argument` if it is visibly not a spec, or the name of
///          the product is invalid.
result<std::string> peek_product(std::string_view encoded);

/// Returns the first words of the command of an encoded spec; empty if it has
/// none. Cheap, however large the spec is.
std::string peek_command(std::string_view encoded);

/// Returns whether an encoded spec may have a `run_as` or a `queue`, for which
/// the cluster must set `run_as`.
bool needs_run_as(std::string_view encoded);

/// Returns the name of an encoded spec. Cheap, like `peek_command`.
std::string peek_name(std::string_view encoded);

/// Reads only `scheduled`, `zone` and `is_from_file` from the spec of a run.
proto::FlowRun peek_run_time(std::string_view encoded);

/// Returns only the parameters of an encoded run, and those of its flow.
proto::FlowRun peek_parameters(std::string_view encoded);

/// Returns only the kind of an encoded spec and what to do after a failure:
/// `kind`, `timeouts` and `retry`; `nullopt` if it is not a spec. Cheap, like
/// `peek_command`.
std::optional<proto::TaskSpec> peek_rules(std::string_view encoded);

/// Returns whether the start of a task is delayed.
bool starts_later(const proto::TaskSpec& spec);

/// Returns the rules for the labels of its node: its own, and those that stand
/// for `node`, a script, resources and secrets.
std::vector<std::string> label_rules_of(const proto::TaskSpec& spec);

/// Returns whether an attempt that ran out of memory is followed by one with
/// more.
bool may_grow(const proto::TaskSpec& spec);

/// Checks a task against every rule in `proto/task.proto` before it is
/// accepted.
/// @param encoded_size Size of the spec as received, in bytes.
/// @param max_payload The option `task.max_payload`, in bytes.
/// @param kinds Kinds that somebody can run.
/// @returns `ec::invalid_argument` with the path of the field, what is wrong
///          with it, and what to do.
result<> check_spec(const proto::TaskSpec& spec, size_t encoded_size,
                    size_t max_payload, const kind_table& kinds);

/// Checks a kind before it enters a `kind_table`: its name and its defaults.
/// @returns `ec::invalid_argument`, as `check_spec` does.
result<> check_kind(const proto::KindInfo& x);

/// Checks a kind that a program adds with the SDK. No task can name a kind with
/// an invalid name, but a spec can override invalid defaults.
/// @returns An error for the name; a warning for the defaults, or no text.
result<std::string> check_own_kind(const proto::KindInfo& x);

} // namespace coppice
