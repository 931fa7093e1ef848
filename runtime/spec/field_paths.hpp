// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Access to the fields of a message by paths such as `exec.files.outputs`. A
// path must exist in the type of the message.

#include <google/protobuf/message.h>

#include <string>
#include <string_view>

namespace coppice {

/// Returns whether the field has a value other than its default.
bool has_field_at(const google::protobuf::Message& x, std::string_view path);

/// Returns whether two messages of one type have the same value at *path*.
bool is_same_field_at(const google::protobuf::Message& x,
                      const google::protobuf::Message& y,
                      std::string_view path);

/// Clears the field at *path*. Creates the messages along *path*, so that a
/// missing message and an emptied one compare equal. Never switches a `oneof`.
void clear_field_at(google::protobuf::Message& x, std::string_view path);

/// Replaces the field of *to* with that of *from*, which has the same type.
void copy_field_at(const google::protobuf::Message& from,
                   google::protobuf::Message& to, std::string_view path);

/// Returns the value of the field for people; empty if it has none.
std::string describe_field_at(const google::protobuf::Message& x,
                              std::string_view path);

/// Returns the path of a field that has a value; empty if there is none.
std::string find_set_field(const google::protobuf::Message& x);

} // namespace coppice
