// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/json/proto_json.hpp"

#include "runtime/json/json_shape.hpp"
#include "runtime/json/json_types.hpp"
#include "runtime/text/date_time.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/time_util.h>

namespace coppice {

namespace {

namespace pb = google::protobuf::util;

/// Returns the first line of a protobuf error; the others only draw an arrow
/// below the text. Drops the colon that an empty field path leaves at the
/// front.
std::string first_line(const std::string& text) {
  auto begin = text.find_first_not_of(": ");
  if (begin == std::string::npos)
    return {};
  return text.substr(begin, text.find('\n') - begin);
}

/// Returns *x* as protobuf writes it in JSON: "5400.000s" or "0.010s".
std::string to_seconds(std::chrono::milliseconds x) {
  auto ms = std::to_string(1'000 + x.count() % 1'000);
  return std::to_string(x.count() / 1'000) + "." + ms.substr(1) + "s";
}

/// Returns *x* in a form that protobuf accepts; empty if it should stay as it
/// is. Protobuf accepts "5400s", but not "1h30m", and only some dates of RFC
/// 3339.
std::string protobuf_spelling(const json_time& x) {
  if (!x.is_date) {
    auto time = parse_duration(x.text);
    return time ? to_seconds(time.value()) : "";
  }
  google::protobuf::Timestamp known;
  auto date = read_date_time(x.text);
  if (!date || !date->offset || pb::TimeUtil::FromString(x.text, &known))
    return {};
  known.Clear();
  known.set_seconds(date->local - *date->offset + (date->has_fraction ? 1 : 0));
  return pb::TimeUtil::ToString(known);
}

/// Rewrites the durations and dates in *json* for protobuf.
std::string spell_times(std::string_view json,
                        const std::vector<json_time>& times) {
  std::string out;
  for (auto& x : times) {
    auto text = protobuf_spelling(x);
    if (text.empty())
      continue;
    auto at = static_cast<size_t>(x.token.data() - json.data());
    out.append(json.substr(0, at)).append('"' + text + '"');
    json.remove_prefix(at + x.token.size());
  }
  return out.append(json);
}

} // namespace

std::string to_json(const google::protobuf::Message& x) {
  std::string result;
  if (!pb::MessageToJsonString(x, &result).ok())
    return "{}";
  return result;
}

result<> from_json(std::string_view text, google::protobuf::Message& x) {
  if (auto valid = first_invalid_utf8(text); valid != text.size())
    return error{ec::invalid_argument,
                 "invalid UTF-8 at byte " + std::to_string(valid + 1)};
  auto times = COPPICE_TRY(check_json_shape(text, *x.GetDescriptor()));
  auto spelled = spell_times(text, times);
  json_types types{spelled};
  std::string bytes;
  auto status = pb::JsonToBinaryString(
    &types, json_types::url_prefix + ('/' + x.GetTypeName()), spelled, &bytes);
  if (!status.ok())
    return error{ec::invalid_argument, first_line(status.message().ToString())};
  if (!x.ParseFromString(bytes))
    return error{ec::invalid_argument,
                 "it is nested too deeply, or an escape is not valid Unicode"};
  return ok();
}

} // namespace coppice
