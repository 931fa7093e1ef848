// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

#include <chrono>
#include <functional>

// Garbage collection in buckets. See runtime/files/bucket_mark.hpp for the
// rules.

namespace coppice {

/// Replaces this cluster's mark in each bucket that *is_wanted*.
/// @param lasts Time within which a live cluster replaces the mark again.
/// @returns `conflict` if a copy of this cluster has a mark there, too.
result<>
mark_buckets(const file_access& how, std::chrono::milliseconds lasts,
             const std::function<bool(const proto::Bucket&)>& is_wanted);

/// Deletes from this cluster's buckets the objects in *xs* whose rows have been
/// erased.
/// @pre Every object in *xs* is stored in a bucket.
result<> delete_erased(const file_access& how, const proto::FilesHead& head,
                       const std::vector<proto::FileObject>& xs);

/// Deletes the objects in buckets that no row of the store names, and that can
/// no longer get one.
/// @param includes_former_folders Also cleans the folders that the cluster used
///                                before it was restored.
/// @returns `conflict` if another cluster uses a bucket's folder, where nothing
///          is deleted then.
result<> clean_buckets(const file_access& how, bool includes_former_folders);

} // namespace coppice
