// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_changes.hpp"

#include "runtime/spec/option_fields.hpp"
#include "runtime/text/strings.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <map>
#include <set>
#include <utility>

namespace coppice {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// Returns the key that sets the field *x* in a definition file.
/// @param prefix Path of the field's message in a spec, if it is part of one.
std::string key_of(const FieldDescriptor& x, const std::string& prefix) {
  if (prefix == "split." && (x.name() == "stored_items" || x.name() == "count"))
    return "table";
  auto key = key_for_field(prefix + x.name());
  return key.empty() ? x.name() : std::string{key};
}

/// Returns the prefix for the fields within *x*; each spec starts a new path.
std::string prefix_within(const FieldDescriptor& x, const std::string& prefix) {
  return x.message_type() == proto::TaskSpec::descriptor()
           ? ""
           : prefix + x.name() + '.';
}

/// Returns whether the subfields of *x* have separate keys in a definition
/// file.
bool has_keys(const FieldDescriptor& x) {
  auto* type = x.message_type();
  return type != nullptr && !x.is_repeated()
         && type->file()->package() == x.file()->package()
         && type != proto::FileInput::descriptor();
}

void add_changed_keys(const Message& old, const Message& x,
                      const std::string& prefix, std::set<std::string>& out) {
  google::protobuf::util::MessageDifferencer comparison;
  auto& access = *x.GetReflection();
  for (int i = 0; i < x.GetDescriptor()->field_count(); ++i) {
    auto* field = x.GetDescriptor()->field(i);
    if (comparison.CompareWithFields(old, x, {field}, {field}))
      continue;
    if (has_keys(*field))
      add_changed_keys(access.GetMessage(old, field),
                       access.GetMessage(x, field),
                       prefix_within(*field, prefix), out);
    else
      out.insert(key_of(*field, prefix));
  }
}

} // namespace

std::vector<std::string> describe_changes(const Message& old,
                                          const Message& x) {
  std::set<std::string> keys;
  add_changed_keys(old, x, "", keys);
  if (keys.size() > 1)
    keys.erase("kind"); // The kind follows from the other keys.
  if (keys.empty())
    return {};
  return {"changes " + join(keys, ", ")};
}

std::vector<std::string> describe_changes(proto::Flow old, proto::Flow x) {
  std::map<std::string, proto::FlowJob> old_jobs;
  for (auto& job : std::exchange(*old.mutable_jobs(), {}))
    old_jobs.emplace(job.name(), job);
  auto jobs = std::exchange(*x.mutable_jobs(), {});
  auto out = describe_changes(static_cast<const Message&>(old), x);
  if (old.has_trigger() != x.has_trigger())
    out.emplace_back(x.has_trigger() ? "its trigger is new"
                                     : "its trigger is removed");
  for (auto& job : jobs)
    if (auto before = old_jobs.extract(job.name()))
      for (auto& line : describe_changes(before.mapped(), job))
        out.push_back("job " + job.name() + ' ' + line);
    else
      out.push_back("job " + job.name() + " is new");
  for (auto& [name, job] : old_jobs)
    out.push_back("job " + name + " is removed");
  if (out.empty())
    out.emplace_back("changes only the order or form of its jobs");
  return out;
}

} // namespace coppice
