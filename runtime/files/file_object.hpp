// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The objects of the store of files; see proto/files.proto.

namespace coppice {

/// The letter that begins the id of an object.
enum class object_kind : char { chunk = 'c', page = 'p', tree = 't' };

/// Most data in one message, and so in an object that the managers keep: more
/// would delay the keep-alives of the connection.
inline constexpr uint32_t max_message_data = 256 << 10;

/// Size of the chunks that nodes write to a bucket themselves.
inline constexpr uint32_t bucket_chunk_bytes = 4 << 20;

/// Most objects in one message.
inline constexpr size_t max_message_objects = 1'000;

/// Most ids that one request may ask the store to keep.
inline constexpr size_t max_kept_ids = 10'000;

std::string object_id(object_kind kind, std::string_view data);

proto::FileObject make_object(object_kind kind, std::string data);

bool is_object_id(std::string_view id);

bool is_object_id(std::string_view id, object_kind kind);

/// Returns whether *data* is what *id* names.
bool is_intact(std::string_view id, std::string_view data);

/// Returns the objects that a page or tree names, sorted and each once.
/// Replicas count by it, so its result must never change.
/// @returns `invalid_argument` if *data* is no such object.
result<std::vector<std::string>> children_of(std::string_view id,
                                             std::string_view data);

/// Returns the error for an object that the store does not have.
error object_is_gone(std::string_view id);

/// Returns the error for an object whose data differs from its id.
error object_is_damaged(std::string_view id);

} // namespace coppice
