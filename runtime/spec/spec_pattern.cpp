// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_pattern.hpp"

#include "runtime/spec/spec_check.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace coppice {

namespace {

using google::protobuf::internal::WireFormatLite;

bool is_wildcard_tag(uint32_t tag) {
  auto field = WireFormatLite::GetTagFieldNumber(tag);
  return WireFormatLite::GetTagWireType(tag)
           == WireFormatLite::WIRETYPE_LENGTH_DELIMITED
         && (field == proto::TaskSpec::kIdempotencyKeyFieldNumber
             || field == proto::TaskSpec::kTextFieldNumber
             || field == proto::TaskSpec::kDataFieldNumber);
}

/// Removes a length and that many bytes from *rest*, and returns those bytes.
std::optional<std::string_view> take_delimited(std::string_view& rest) {
  constexpr size_t max_length_bytes = 4;
  size_t size = 0;
  for (size_t i = 0; i < max_length_bytes && i < rest.size(); ++i) {
    const size_t byte = static_cast<uint8_t>(rest[i]);
    size |= (byte & 0x7F) << (7 * i);
    if (byte >= 0x80)
      continue;
    auto value = rest.substr(i + 1, size);
    rest.remove_prefix(i + 1 + value.size());
    return value.size() == size ? std::optional{value} : std::nullopt;
  }
  return std::nullopt;
}

} // namespace

spec_pattern::spec_pattern(const proto::TaskSpec& model,
                           std::string_view encoded) {
  if (model.has_split()
      || !(model.has_text() || model.has_data()
           || model.payload_case() == proto::TaskSpec::PAYLOAD_NOT_SET))
    return;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  size_t begin = 0;
  while (auto tag = in.ReadTag()) {
    auto after_tag = static_cast<size_t>(in.CurrentPosition());
    if (!WireFormatLite::SkipField(&in, tag))
      return;
    if (!is_wildcard_tag(tag))
      continue;
    wildcards_.push_back({std::string{encoded.substr(begin, after_tag - begin)},
                          WireFormatLite::GetTagFieldNumber(tag)});
    begin = static_cast<size_t>(in.CurrentPosition());
  }
  if (in.ConsumedEntireMessage())
    end_ = encoded.substr(begin);
}

std::optional<std::string_view>
spec_pattern::match(std::string_view encoded) const {
  std::string_view key;
  for (auto& [before, field] : wildcards_) {
    if (!encoded.starts_with(before))
      return std::nullopt;
    encoded.remove_prefix(before.size());
    auto value = take_delimited(encoded);
    if (!value
        || (field != proto::TaskSpec::kDataFieldNumber
            && !is_valid_utf8(*value)))
      return std::nullopt;
    if (field == proto::TaskSpec::kIdempotencyKeyFieldNumber)
      key = *value;
  }
  if (end_ != encoded || key.size() > max_idempotency_key_bytes)
    return std::nullopt;
  return key;
}

} // namespace coppice
