// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/field_paths.hpp"

#include "proto/task.pb.h"
#include "runtime/invariant.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/size_text.hpp"

#include <google/protobuf/text_format.h>
#include <google/protobuf/util/field_mask_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

using field_type = google::protobuf::FieldDescriptor;

/// Returns the field of *x* with which *path* begins, and removes its name from
/// *path*.
const google::protobuf::FieldDescriptor*
take_field(const google::protobuf::Message& x, std::string_view& path) {
  auto name = path.substr(0, path.find('.'));
  path.remove_prefix(std::min(path.size(), name.size() + 1));
  // Among so few fields, this is faster than `FindFieldByName`.
  auto& type = *x.GetDescriptor();
  auto i = 0;
  while (i < type.field_count() && type.field(i)->name() != name)
    ++i;
  COPPICE_ASSERT(i < type.field_count());
  return type.field(i);
}

std::string describe_message(const google::protobuf::Message& x) {
  using namespace google::protobuf;
  if (auto* span = DynamicCastToGenerated<Duration>(&x))
    return format_duration(to_milliseconds(*span));
  if (auto* date = DynamicCastToGenerated<Timestamp>(&x))
    return util::TimeUtil::ToString(*date);
  if (auto* input = DynamicCastToGenerated<proto::FileInput>(&x))
    return input->path();
  // An entry of a map is described by its key.
  return describe_field_at(x, x.GetDescriptor()->field(0)->name());
}

/// @param index -1 unless the field is a list.
std::string describe_value(const google::protobuf::Message& x,
                           const field_type* field, int index) {
  auto& access = *x.GetReflection();
  if (field->cpp_type() == field_type::CPPTYPE_MESSAGE)
    return describe_message(index < 0
                              ? access.GetMessage(x, field)
                              : access.GetRepeatedMessage(x, field, index));
  if (field->cpp_type() == field_type::CPPTYPE_STRING)
    return index < 0 ? access.GetString(x, field)
                     : access.GetRepeatedString(x, field, index);
  if (field->name().ends_with("_bytes"))
    return render_bytes(access.GetUInt64(x, field));
  std::string out;
  google::protobuf::TextFormat::PrintFieldValueToString(x, field, index, &out);
  return out;
}

} // namespace

bool has_field_at(const google::protobuf::Message& x, std::string_view path) {
  auto* field = take_field(x, path);
  auto& access = *x.GetReflection();
  if (!path.empty())
    return has_field_at(access.GetMessage(x, field), path);
  return field->is_repeated() ? access.FieldSize(x, field) > 0
                              : access.HasField(x, field);
}

bool is_same_field_at(const google::protobuf::Message& x,
                      const google::protobuf::Message& y,
                      std::string_view path) {
  auto* field = take_field(x, path);
  auto& access = *x.GetReflection();
  if (!path.empty())
    return is_same_field_at(access.GetMessage(x, field),
                            access.GetMessage(y, field), path);
  return (field->is_repeated()
          || access.HasField(x, field) == access.HasField(y, field))
         && google::protobuf::util::MessageDifferencer{}.CompareWithFields(
           x, y, {field}, {field});
}

void clear_field_at(google::protobuf::Message& x, std::string_view path) {
  auto* field = take_field(x, path);
  auto& access = *x.GetReflection();
  if (path.empty())
    access.ClearField(&x, field);
  else if (field->containing_oneof() == nullptr || access.HasField(x, field))
    clear_field_at(*access.MutableMessage(&x, field), path);
}

void copy_field_at(const google::protobuf::Message& from,
                   google::protobuf::Message& to, std::string_view path) {
  if (has_field_at(to, path))
    clear_field_at(to, path);
  if (!has_field_at(from, path))
    return;
  google::protobuf::FieldMask mask;
  mask.add_paths(std::string{path});
  google::protobuf::util::FieldMaskUtil::MergeMessageTo(from, mask, {}, &to);
}

std::string describe_field_at(const google::protobuf::Message& x,
                              std::string_view path) {
  if (!has_field_at(x, path))
    return {};
  auto* field = take_field(x, path);
  auto& access = *x.GetReflection();
  if (!path.empty())
    return describe_field_at(access.GetMessage(x, field), path);
  if (!field->is_repeated())
    return describe_value(x, field, -1);
  std::string out;
  for (auto i = 0; i < access.FieldSize(x, field); ++i)
    out += (i > 0 ? " " : "") + describe_value(x, field, i);
  return out;
}

std::string find_set_field(const google::protobuf::Message& x) {
  std::vector<const field_type*> fields;
  x.GetReflection()->ListFields(x, &fields);
  for (auto* field : fields) {
    if (field->is_repeated() || field->message_type() == nullptr)
      return field->name();
    if (auto below = find_set_field(x.GetReflection()->GetMessage(x, field));
        !below.empty())
      return field->name() + '.' + below;
  }
  return {};
}

} // namespace coppice
