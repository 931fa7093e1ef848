// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/files.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The rows about files.

namespace coppice {

// -- in the cluster group -----------------------------------------------------

/// Returns the founders of the group "files", if there is one.
std::optional<proto::ShardRow> get_files_group(const table_view& view);

void put_files_group(table_view& view, const proto::ShardRow& x);

// -- in a shard ---------------------------------------------------------------

/// Returns an empty row if the task has no files.
proto::TaskFilesRow get_task_files(const table_view& view, const task_id& id);

/// Changes the row of a task, and erases it if nothing is left.
void change_task_files(table_view& view, const task_id& id,
                       const std::function<void(proto::TaskFilesRow&)>& change);

/// Calls *fun* for the rows after the key *after*, until it returns false.
void for_each_task_files(
  const table_view& view, std::string_view after,
  const std::function<bool(std::string_view, const proto::TaskFilesRow&)>& fun);

proto::FreedFiles get_freed_files(const table_view& view);

void put_freed_files(table_view& view, const proto::FreedFiles& x);

// -- in the group "files" -----------------------------------------------------

proto::FilesHead get_files_head(const table_view& view);

void put_files_head(table_view& view, const proto::FilesHead& x);

/// Returns the row of an object, with its id. *id* need not be a valid id.
std::optional<proto::FileObject> get_object(const table_view& view,
                                            std::string_view id);

/// Writes the row of an object, and lists it as loose if it has no parents.
void put_object(table_view& view, proto::FileObject x);

/// Erases an object with its data.
void erase_object(table_view& view, std::string_view id);

/// Returns the data of an object; empty if it is in a bucket or a file.
std::string_view get_object_data(const table_view& view, std::string_view id);

/// Writes the data of an object, or erases it if *data* is empty.
void put_object_data(table_view& view, std::string_view id,
                     std::string_view data);

/// Returns the ids of up to *limit* objects without parents, after *after*.
std::vector<std::string> get_parentless_object_ids(const table_view& view,
                                                   std::string_view after,
                                                   size_t limit);

/// Adds a chunk file to the table of chunk files if *is_there*; otherwise
/// removes it.
void list_chunk_file(table_view& view, const proto::FileObject& x,
                     bool is_there);

/// Returns the rows of up to *limit* chunk files with numbers above *after*.
std::vector<proto::FileObject> get_chunk_files(const table_view& view,
                                               uint64_t after, size_t limit);

/// Returns the size of the objects that a product was the first to store.
uint64_t get_file_usage(const table_view& view, std::string_view product);

void put_file_usage(table_view& view, std::string_view product, uint64_t bytes);

/// Adds the usage of all products to *out*.
void list_file_usage(const table_view& view, proto::FilesHead& out);

} // namespace coppice
