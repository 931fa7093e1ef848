// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/manager_chunks.hpp"
#include "files/file_access.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace coppice {

/// Makes a manager's chunk files match its rows: fetches what is missing, finds
/// damage, and deletes the files that can never get a row. Its functions block.
class chunk_keeper {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Answers a query from this manager's replica of the group "files".
  using row_reader = std::function<result<proto::SweepFilesReply>(
    const proto::SweepFilesRequest&)>;

  chunk_keeper(manager_chunks_ptr chunks, row_reader rows)
    : chunks_(std::move(chunks)),
      rows_(std::move(rows)) {}

  /// Does about a second of work at most, unless a peer is slow.
  /// @returns Whether the next round should follow at once.
  bool run_round(const file_access& how, time_point now);

  /// Returns a warning for `status` about missing or damaged chunks; empty if
  /// there are none.
  std::string trouble() const;

private:
  using row_list = std::vector<proto::FileObject>;

  /// Returns a page of the chunks whose numbers are above *number*.
  result<proto::SweepFilesReply> rows_after(uint64_t number) const;

  /// Restarts the check of all chunks if a local chunk has disappeared, or a
  /// newly connected peer may have a lost one.
  void check_for_losses();

  /// Fetches missing chunks from other managers, and advances `complete_to_`.
  /// @returns Whether it has stopped only because its time was up.
  result<bool> fetch_missing(const file_access& how, uint64_t last_chunk);

  /// Fetches the next missing chunks in *rows*, starting at *first*, if several
  /// fit into one batch. A long link would otherwise be idle most of the time.
  /// @returns False if that has failed.
  bool fetch_batch(const file_access& how, const proto::SweepFilesReply& rows,
                   uint64_t first);

  /// Fetches one chunk from any manager, or adds it to *absent* if it is gone.
  result<> fetch_one(const file_access& how, const proto::FileObject& x,
                     row_list& absent);

  /// Adds the missing chunks after `counted_to_` to `missing_bytes_`.
  result<> count_missing_bytes(const file_access& how, uint64_t last_chunk);

  void log_losses(const std::set<uint64_t>& numbers);

  /// Reports the chunks in *xs* as lost, if the leader still has their rows.
  result<> give_up(const file_access& how, const row_list& xs);

  /// Reads and verifies the next few chunks.
  void scrub();

  result<> delete_orphans(const file_access& how);

  /// Forgets the lost chunks that were erased or stored again.
  result<> reconcile_lost();

  manager_chunks_ptr chunks_;

  row_reader rows_;

  /// Up to this number, each chunk is here or in `lost_`.
  uint64_t complete_to_ = 0;

  /// Highest chunk number in the previous round. Later chunks may still be in
  /// transit to this manager.
  std::optional<uint64_t> settled_to_;

  /// Size of the missing chunks from `complete_to_` up to `counted_to_`.
  uint64_t missing_bytes_ = 0;
  /// Number of the last chunk that was considered for `missing_bytes_`.
  uint64_t counted_to_ = 0;

  /// Why the last round could not fetch missing chunks; empty if it could.
  std::string obstacle_;

  /// The ids of the chunks that no manager has, by number.
  std::map<uint64_t, std::string> lost_;

  /// The chunks that the last logged error counted, so that they are not logged
  /// twice.
  std::set<uint64_t> logged_;

  /// Number of connected peers in the previous round.
  size_t peers_ = 0;

  /// Number of the last chunk that the scrub has visited.
  uint64_t scrubbed_to_ = 0;

  time_point scrub_at_;

  /// The state of the store when orphans were last deleted.
  std::tuple<int64_t, uint64_t, uint64_t> cleaned_for_;

  time_point clean_at_;
};

} // namespace coppice
