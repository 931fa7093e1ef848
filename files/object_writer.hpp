// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Adds objects to the store, and keeps them there while it goes on.
class object_writer {
public:
  /// Asks the store for its limits.
  static result<object_writer> open(const file_access& how);

  /// Sends those of *xs* that the store lacks; they are durable afterwards.
  /// @pre *xs* has only chunks, or only pages followed by their tree.
  /// @returns `not_found` if something that they name is gone.
  result<> put(std::vector<proto::FileObject> xs);

  /// Returns the size that the chunks of a tree of this size should have.
  uint32_t chunk_bytes(uint64_t tree_bytes) const;

  uint64_t max_tree_bytes() const {
    return terms_.max_tree_bytes();
  }

  /// Returns the size of the chunks that it has sent.
  uint64_t sent_bytes() const {
    return sent_bytes_;
  }

private:
  using clock = std::chrono::steady_clock;

  explicit object_writer(const file_access& how);

  /// Returns where new chunks belong, if not with the managers.
  const proto::Bucket& bucket() const;

  bool writes_to_bucket() const;

  /// Returns those of *ids* that the store lacks.
  result<std::vector<std::string>> touch(const std::vector<std::string>& ids);

  result<> put_chunks(std::vector<proto::FileObject> xs);

  /// Sends large chunks in parts, which the managers write to files.
  result<> send_in_parts(const std::vector<proto::FileObject>& xs) const;

  /// Uploads chunks, and replaces their data by their place.
  result<> upload(std::vector<proto::FileObject>& xs) const;

  result<> send(std::vector<proto::FileObject> xs) const;

  /// Names the uploader in requests, and sends them.
  result<std::vector<proto::Reply>> ask(std::vector<proto::Request> xs) const;

  const file_access* how_;

  /// See `StoreFilesRequest`.
  uint64_t upload_;

  proto::StoreFilesReply terms_;

  /// All objects so far, and when they were last touched.
  std::vector<std::string> kept_;
  clock::time_point kept_at_ = clock::now();

  uint64_t sent_bytes_ = 0;
};

} // namespace coppice
