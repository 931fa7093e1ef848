// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <chrono>
#include <functional>

// The collector's work in buckets; runtime/files/bucket_mark.hpp has the rules.

namespace coppice {

/// Replaces this cluster's mark in each bucket that *is_wanted*.
/// @param lasts How long after this a cluster that is alive has done it again.
/// @returns `conflict` if a copy of this cluster has a mark there, too.
result<>
mark_buckets(const file_access& how, std::chrono::milliseconds lasts,
             const std::function<bool(const proto::Bucket&)>& is_wanted);

/// Deletes those of *xs* from the cluster's own buckets that have lost their
/// rows.
/// @pre Each has a bucket.
result<> delete_erased(const file_access& how, const proto::FilesHead& head,
                       const std::vector<proto::FileObject>& xs);

/// Deletes the objects in buckets that no row of the store names, and that can
/// no longer get one.
/// @param former_too Also those that the cluster wrote before a restore.
/// @returns `conflict` if another cluster uses a bucket's folder, where nothing
///          is deleted then.
result<> clean_buckets(const file_access& how, bool former_too);

} // namespace coppice
