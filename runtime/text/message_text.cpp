// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/message_text.hpp"

#include "runtime/text/utf8.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>

#include <limits>
#include <span>
#include <string>

namespace coppice {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;

/// Nesting limit of protobuf itself.
constexpr int max_depth = 100;

void mend_text(std::span<char> text) {
  std::string_view rest{text.data(), text.size()};
  for (;;) {
    auto bad = first_invalid_utf8(rest);
    if (bad == rest.size())
      return;
    text[bad] = '?';
    text = text.subspan(bad + 1);
    rest.remove_prefix(bad + 1);
  }
}

/// Repairs the text in an encoded message, in place: no length changes.
/// @returns False if it is not a message of that type.
bool mend(const Descriptor& type, std::span<char> bytes, int depth) {
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(bytes.data()),
    static_cast<int>(bytes.size())};
  while (auto tag = in.ReadTag()) {
    if (WireFormatLite::GetTagWireType(tag)
        != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&in, tag))
        return false;
      continue;
    }
    uint32_t size = 0;
    if (!in.ReadVarint32(&size))
      return false;
    auto at = static_cast<size_t>(in.CurrentPosition());
    if (size > bytes.size() - at)
      return false;
    auto value = bytes.subspan(at, size);
    auto* field
      = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    if (field && field->type() == FieldDescriptor::TYPE_STRING)
      mend_text(value);
    else if (field && field->type() == FieldDescriptor::TYPE_MESSAGE
             && (depth == max_depth
                 || !mend(*field->message_type(), value, depth + 1)))
      return false;
    if (!in.Skip(static_cast<int>(size)))
      return false;
  }
  return in.ConsumedEntireMessage();
}

} // namespace

bool parse_message(google::protobuf::Message& to, std::string_view bytes) {
  if (bytes.size() > std::numeric_limits<int>::max())
    return false;
  if (to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return true;
  std::string mended{bytes};
  return mend(*to.GetDescriptor(), mended, 0) && to.ParseFromString(mended);
}

std::string canonical_bytes(const google::protobuf::Message& x) {
  std::string out;
  google::protobuf::io::StringOutputStream to{&out};
  google::protobuf::io::CodedOutputStream coded{&to};
  coded.SetSerializationDeterministic(true);
  x.SerializeToCodedStream(&coded);
  coded.Trim();
  return out;
}

} // namespace coppice
