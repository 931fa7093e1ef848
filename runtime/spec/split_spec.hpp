// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

namespace coppice {

/// Maximum number of pieces of a distributed job.
inline constexpr uint32_t max_pieces = 10'000'000;

inline constexpr size_t max_item_bytes = size_t{16} << 10;

/// The variable in which a command gets the item of its piece.
inline constexpr auto item_variable = "COPPICE_ITEM";

/// Returns the number of pieces.
uint32_t count_pieces(const proto::Split& x);

/// Returns how many pieces may fail.
/// @pre *x* is checked.
uint32_t count_may_fail(const proto::Split& x);

/// The spec of a distributed job, from which the specs of its pieces are made.
class split_spec {
public:
  explicit split_spec(proto::TaskSpec job);

  /// Returns the spec for an attempt of a piece: one like any other. If
  /// its item does not fit into a request or the script of a shell,
  /// `check_sendable` or `check_startable` refuses that. If
  /// the items are stored, the spec keeps its split until `give_item`.
  /// @pre The spec of the job is checked, and has that piece.
  proto::TaskSpec piece(uint32_t number) const;

  /// Returns the item of a piece; empty if the job has no list of items.
  const std::string& item(uint32_t number) const;

private:
  proto::Split split_;

  /// What all pieces have in common.
  proto::TaskSpec common_;
};

/// Returns the number of the piece that a command is for.
uint32_t piece_number(const proto::TaskSpec& x);

/// Completes the spec of a piece whose item was stored.
/// @returns `invalid_argument` if the item does not have a field that *x* uses,
///          or does not fit into the script of a shell.
result<> give_item(proto::TaskSpec& x, const std::string& item);

/// Returns the placeholders `item.NAME` in the texts of *x*.
std::set<std::string> item_fields_in(proto::TaskSpec x);

/// Returns those of a job, without the values of a job that may be named
/// "item".
std::set<std::string> item_fields_in(const proto::FlowJob& x);

/// Checks that each item has these fields.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_item_fields(const std::set<std::string>& names,
                           const proto::Split& x);

/// @returns `invalid_argument`, as `check_spec` does.
result<> check_items(const proto::Split& x);

/// Checks the request of a task or piece just before it is sent.
/// @returns `invalid_argument`
result<> check_sendable(const proto::RequestPayload& x);

/// Checks the command of a piece just before it starts.
/// @returns `invalid_argument`
result<> check_startable(const proto::ExecPayload& x);

/// Checks the payload of a spec, and how it is split, if it is.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_split(const proto::TaskSpec& spec, size_t max_payload);

} // namespace coppice
