// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The objects of the store of files; see proto/files.proto.

namespace coppice {

/// The letter that begins the id of an object.
enum class object_kind : char { chunk = 'c', page = 'p', tree = 't' };

/// Maximum data in one message. More would delay the connection's keep-alives.
inline constexpr uint32_t max_message_data = 256 << 10;

/// Size of the chunks that are sent in parts, or written to a bucket directly.
inline constexpr uint32_t large_chunk_bytes = 4 << 20;

/// Managers keep chunks of up to this size in their tables, and larger ones as
/// files.
inline constexpr uint32_t small_chunk_bytes = 64 << 10;

/// Maximum number of objects in one message.
inline constexpr size_t max_message_objects = 1'000;

/// Maximum number of ids that one request may ask the store to keep.
inline constexpr size_t max_kept_ids = 10'000;

std::string object_id(object_kind kind, std::string_view data);

proto::FileObject make_object(object_kind kind, std::string data);

bool is_object_id(std::string_view id);

bool is_object_id(std::string_view id, object_kind kind);

/// Returns whether *data* has the hash in *id*.
bool is_intact(std::string_view id, std::string_view data);

/// Returns whether each manager keeps the data of *x* as a file.
inline bool is_chunk_file(const proto::FileObject& x) {
  return x.sums_size() > 0;
}

/// Gives *x* the checksums of its *data*, one for each `max_message_data`.
void set_sums(proto::FileObject& x, std::string_view data);

/// Checks whole blocks of a chunk file, many times faster than `is_intact`.
/// @param offset Where *data* begins; a multiple of `max_message_data`.
bool matches_sums(const proto::FileObject& x, std::string_view data,
                  uint32_t offset = 0);

/// Checks all data of *x*: by its checksums if it has any, or else by its id.
bool is_whole(const proto::FileObject& x, std::string_view data);

/// Returns "ID.TICKET", the name of a chunk's file or of its key in a bucket.
std::string chunk_name(const proto::FileObject& x);

/// Returns the id and ticket in a `chunk_name`; `nullopt` for any other text.
std::optional<proto::FileObject> parse_chunk_name(std::string_view name);

/// Returns the ids that a page or tree refers to, sorted and without
/// duplicates. Replicas compute reference counts from this, so its result must
/// never change.
/// @returns `invalid_argument` if *data* is no such object.
result<std::vector<std::string>> children_of(std::string_view id,
                                             std::string_view data);

/// Returns the error for an object that the store does not have.
error object_is_gone(std::string_view id);

/// Returns the error for chunks that were cut for another `files.store`.
inline error store_has_changed() {
  return {ec::overloaded, "files.store has changed during the transfer"};
}

/// Returns the error for an object whose data differs from its id.
error object_is_damaged(std::string_view id);

} // namespace coppice
