// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// What a task requires of the labels of a node: `key=value` or `key!=value`.
struct label_rule {
  std::string key;
  std::string value;
  /// Whether the node must have the label; otherwise it must not.
  bool wanted = true;

  bool operator==(const label_rule&) const = default;
};

/// Renders *x* as it was written.
/// @relates label_rule
std::string to_string(const label_rule& x);

/// Parses a rule: a key of 1 to 64 bytes, `=` or `!=`, and a value of 1 to 128
/// bytes, both of [A-Za-z0-9._/-].
/// @returns `ec::invalid_argument` if *text* is anything else.
/// @relates label_rule
result<label_rule> parse_label_rule(std::string_view text);

/// Like `parse_label_rule`, but the key may begin with `@`, as those of the
/// labels below. Users can write no such label.
result<label_rule> parse_class_rule(std::string_view text);

/// Required by the tasks that only a node can run, which keeps them from
/// scheduling clients.
inline constexpr std::string_view needs_node_label = "@runs=scripts";

/// Replaces that label for preemptible commands. The scheduler recognises their
/// classes by it.
inline constexpr std::string_view preempts_label = "@preempts=commands";

/// The labels that every worker node announces. Stored classes of tasks require
/// them, so none may be removed or changed.
inline constexpr std::string_view builtin_labels[] = {
  needs_node_label,   preempts_label,     "@quotes=items",
  "@books=resources", "@moves=files",     "@resumes=files",
  "@shares=inputs",   "@hides=variables", "@continues=commands",
  "@times=attempts",  "@runs=ranks",      "@fills=fields",
  "@selects=inputs",  "@runs=mpi",        "@merges=ranks",
  "@knows=0.14",
};

/// Label of the workers that other machines cannot reach. A gang runs only on
/// these, or only on others.
inline constexpr std::string_view loopback_label = "@network=loopback";

/// Label of the workers that can give each member a separate uid.
inline constexpr std::string_view runs_members_label = "@separates=members";

/// Prefix of the label that pins a task to a node; the node's name follows.
inline constexpr std::string_view node_label_prefix = "@node=";

/// Prefix of the rule that excludes a node; the node's name follows.
inline constexpr std::string_view other_node_prefix = "@node!=";

/// A leader gives this label to the workers that are managers.
inline constexpr std::string_view manager_label = "@manager=yes";
inline constexpr std::string_view no_manager_rule = "@manager!=yes";

/// A leader also gives them this label while any manager is not healthy.
inline constexpr std::string_view needed_manager_label = "@manager=needed";
inline constexpr std::string_view no_needed_manager_rule = "@manager!=needed";

/// Checks the label of a node: `key=value`, with the same characters.
/// @returns `ec::invalid_argument` if *text* is anything else.
result<> check_node_label(std::string_view text);

/// Returns whether a node with *node_labels* meets all *rules*. If a node has a
/// key more than once, any of its values counts.
bool labels_match(std::span<const label_rule> rules,
                  const std::vector<std::string>& node_labels);

/// Returns the first rule that a node with *node_labels* does not meet, as a
/// phrase for users ("gpu=yes: the node has gpu=no"), or `nullopt` if it meets
/// all.
std::optional<std::string>
explain_mismatch(std::span<const label_rule> rules,
                 const std::vector<std::string>& node_labels);

} // namespace coppice
