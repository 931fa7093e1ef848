// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/cli/local_inputs.hpp"

#include <cstdint>
#include <deque>
#include <istream>
#include <string>
#include <vector>

namespace coppice {

/// What to print for each accepted task.
enum class submit_output : uint8_t { ids, json, nothing };

/// Submits task specs in JSON, see `json_cutter`, in batches. Several batches
/// are in flight at a time.
class bulk_submit {
public:
  // -- constants --------------------------------------------------------------

  /// Larger batches would make each of them wait longer for its answer.
  static constexpr size_t batch_size = 100;

  /// Maximum size of a message: a longer one would delay the heartbeats of the
  /// connection.
  static constexpr size_t batch_bytes = 1 << 20;

  /// Maximum number of unanswered batches.
  static constexpr size_t window = 8;

  // -- constructors, destructors, and assignment operators --------------------

  /// @param output With `nothing`, success is not reported either.
  bulk_submit(context& ctx, submit_output output) : ctx_(ctx), output_(output) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Submits all specs in *input*. Prints the ids in order, and reports each
  /// refused spec with its line.
  /// @returns `success`; `refused` if a spec was refused; `no_cluster` if
  ///          answers are missing at the end.
  exit_code run(std::istream& input);

  // -- properties -------------------------------------------------------------

  /// Returns the ids of the tasks, in the order of their lines.
  const std::vector<std::string>& ids() const noexcept {
    return ids_;
  }

private:
  // -- member types -----------------------------------------------------------

  struct batch {
    proto::Request request;
    /// Lines where the specs in the request start.
    std::vector<size_t> lines;
    size_t bytes = 0;
    client::call_ptr call;
  };

  // -- member functions -------------------------------------------------------

  void add(size_t line, const std::string& text);

  void send();

  /// Waits for the answer to the oldest batch.
  void receive();

  /// Sends all tasks that have been read, and waits for the answers.
  void flush();

  void accept(const batch& x, const proto::SubmitReply& reply);

  /// Reports the refused item *begin*, together with those after it that were
  /// refused for the same reason.
  /// @returns The index after the last of them.
  size_t refuse(const batch& x, size_t begin, const proto::SubmitReply& reply);

  void print_summary();

  // -- member variables -------------------------------------------------------

  context& ctx_;

  local_inputs inputs_;
  submit_output output_;
  batch next_;
  std::deque<batch> sent_;
  std::vector<std::string> ids_;
  size_t duplicates_ = 0;
  size_t refused_ = 0;
  size_t unanswered_ = 0;
};

} // namespace coppice
