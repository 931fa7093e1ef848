// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <google/protobuf/message.h>

#include <string_view>

namespace coppice {

/// Parses an encoded message. Protobuf writes text that is not UTF-8 but
/// refuses to read it back: in such text, each byte that is not part of a
/// character is read as '?', the same on every machine.
/// @returns False if the bytes are damaged in any other way.
bool parse_message(google::protobuf::Message& to, std::string_view bytes);

/// Returns bytes that are equal for equal messages: by default, maps are
/// encoded in no particular order.
std::string canonical_bytes(const google::protobuf::Message& x);

} // namespace coppice
