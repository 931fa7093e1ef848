// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Uploads objects to the store, and protects them from garbage collection
/// until the upload is done.
class object_writer {
public:
  /// Asks the store for its limits.
  static result<object_writer> open(const file_access& how);

  /// Uploads the objects in *xs* that the store does not have; they are durable
  /// afterwards.
  /// @pre *xs* has only chunks, or only pages followed by their tree.
  /// @returns `not_found` if an object that they refer to is missing.
  result<> put(std::vector<proto::FileObject> xs);

  /// Like `put`, but large chunks become durable only with the next call, or
  /// with `flush`. So a long link is not idle while the managers commit them.
  result<> put_unflushed(std::vector<proto::FileObject> xs);

  result<> flush();

  /// Protects stored objects as if they were a part of this upload.
  /// @returns Those that the store does not have.
  result<std::vector<std::string>> keep(const std::vector<std::string>& ids);

  /// Returns the size that the chunks of a tree of this size should have.
  uint32_t chunk_bytes(uint64_t tree_bytes) const;

  const proto::StoreFilesReply& limits() const {
    return terms_;
  }

  /// Returns whether the store had space for *bytes* at its last reply.
  bool has_space(uint64_t bytes) const;

  /// Fails without such space, and asks the cluster to remove old results.
  result<> check_space(uint64_t bytes) const;

  /// Returns the total size of the chunks uploaded so far.
  uint64_t sent_bytes() const {
    return sent_bytes_;
  }

private:
  using clock = std::chrono::steady_clock;

  explicit object_writer(const file_access& how);

  /// Returns where new chunks belong, if not with the managers.
  const proto::Bucket& bucket() const;

  bool writes_to_bucket() const;

  /// Returns whether a manager passes the chunks on to a bucket.
  bool is_relayed() const;

  /// Restarts the grace period of *ids*, and returns those that the store does
  /// not have.
  result<std::vector<std::string>> touch(const std::vector<std::string>& ids);

  result<> put_chunks(std::vector<proto::FileObject> xs);

  /// Sends large chunks in parts, which the managers write to files, and
  /// commits those of the previous call meanwhile.
  result<> send_in_parts(std::vector<proto::FileObject> xs);

  /// Sends the parts of chunks again, and commits them.
  result<> repeat_parts(const std::vector<proto::FileObject>& xs) const;

  /// Uploads chunks to the bucket, and replaces their data in *xs* with their
  /// location.
  result<> upload(std::vector<proto::FileObject>& xs) const;

  result<> send(std::vector<proto::FileObject> xs) const;

  /// Adds the uploader and the upload number to requests, and sends them.
  result<std::vector<proto::Reply>> ask(std::vector<proto::Request> xs) const;

  const file_access* how_;

  /// Random number that identifies this upload; see `StoreFilesRequest`.
  uint64_t upload_;

  /// The store's latest reply, with its limits, bucket and upload ticket.
  proto::StoreFilesReply terms_;

  /// Ids of all objects of this upload, and when they were last touched.
  std::vector<std::string> kept_;
  clock::time_point last_touched_at_ = clock::now();

  /// The chunks whose parts were sent last, with their data.
  std::vector<proto::FileObject> uncommitted_;

  uint64_t sent_bytes_ = 0;
};

} // namespace coppice
