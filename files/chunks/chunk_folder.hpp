// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"
#include "runtime/guarded.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Name of the `chunk_folder` in a data folder.
inline constexpr auto chunks_folder_name = "chunks";

/// Chunk files are spread over this many subfolders, by their hashes.
inline constexpr unsigned chunk_subfolders = 256;

/// Returns the name of a subfolder: two hexadecimal digits.
std::string chunk_subfolder(unsigned number);

/// The large chunks that a manager keeps as files. A file has its final name
/// only when it is complete and synced. Thread-safe; blocks on the disk.
class chunk_folder {
public:
  /// Creates nothing until the first write.
  /// @param reserve_bytes The option `storage.reserve`.
  explicit chunk_folder(std::filesystem::path dir, uint64_t reserve_bytes = 0)
    : dir_(std::move(dir)),
      reserve_bytes_(reserve_bytes) {}

  // -- writing ----------------------------------------------------------------

  /// Checks that writing *bytes* leaves `storage.reserve` and some headroom
  /// free for the logs, so that tasks without files are still accepted.
  /// @returns `storage_failure`.
  result<> check_free_disk_space(uint64_t bytes) const;

  /// Writes the parts in *x*, then verifies and syncs the chunks to commit.
  /// @returns Those chunks with their checksums; `not_found` if parts of one
  ///          are missing or wrong.
  result<proto::ChunksReply> write(const proto::ChunksRequest& x);

  /// Removes the parts that `write` has got of a chunk, and returns them
  /// joined.
  /// @returns `not_found` if some are missing or wrong.
  result<std::string> take_parts(const proto::FileObject& x, uint64_t upload);

  /// Stores a whole chunk durably.
  /// @pre `is_whole(x, data)`
  result<> put(const proto::FileObject& x, std::string_view data);

  /// Stores a chunk durably by taking its file from *other*: as a hard link if
  /// possible, otherwise as a copy.
  /// @returns `not_found` if the file in *other* is missing or damaged.
  result<> take_from(chunk_folder& other, const proto::FileObject& x);

  void remove(const proto::FileObject& x);

  /// Removes the partial uploads that have not been written to for *age*.
  void remove_abandoned(std::chrono::seconds age) const;

  // -- reading ----------------------------------------------------------------

  /// Returns a range of a chunk, verified by the checksums in its row *x*.
  /// @returns `not_found` if the file is missing or damaged.
  result<std::string> read(const proto::FileObject& x, uint32_t offset,
                           uint32_t size);

  /// Returns whether the file of *x* is there, and not known to be damaged.
  bool has(const proto::FileObject& x);

  /// Returns the ids and tickets of the files in a subfolder.
  std::vector<proto::FileObject> list(unsigned subfolder) const;

  /// Returns the numbers of the chunks that `read` has not found since the last
  /// call.
  std::set<uint64_t> take_misses();

  std::filesystem::path path_of(const proto::FileObject& x) const;

  const std::filesystem::path& dir() const {
    return dir_;
  }

private:
  /// Problems that `read` has detected.
  struct findings {
    /// The names of damaged files.
    std::set<std::string> damaged;

    /// Numbers of the chunks that were missing or damaged.
    std::set<uint64_t> misses;
  };

  /// Returns the path of the temporary file for one upload of a chunk.
  std::filesystem::path draft_of(const std::string& id, uint64_t upload) const;

  result<> write_draft(const std::filesystem::path& draft, uint32_t offset,
                       std::string_view data) const;

  /// Syncs a temporary file and renames it to the path of *x*. The caller must
  /// sync the folder.
  result<> publish(const std::filesystem::path& draft,
                   const proto::FileObject& x);

  /// Creates a subfolder durably. Does not recreate a deleted data folder.
  result<> make_subfolder(const std::filesystem::path& path) const;

  const std::filesystem::path dir_;

  const uint64_t reserve_bytes_;

  guarded<findings> findings_;
};

} // namespace coppice
