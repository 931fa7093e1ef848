// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/message_names.hpp"

#include "actors/messages.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/worker/run_event.hpp"

#include <cxxabi.h>

#include <cstdlib>
#include <memory>
#include <mutex>
#include <typeindex>
#include <unordered_map>
#include <vector>

namespace coppice {

namespace {

/// Returns a key that is equal for messages with the same `short_name`.
std::pair<std::type_index, int> kind_of(const caf::type_erased_tuple& x) {
  auto type = x.type(0);
  if (x.match_element<caf::atom_value>(0))
    return {typeid(caf::atom_value), static_cast<int>(static_cast<uint64_t>(
                                       x.get_as<caf::atom_value>(0)))};
  if (!type.second)
    return {typeid(void), type.first};
  if (x.match_element<proto::Request>(0))
    return {*type.second, x.get_as<proto::Request>(0).kind_case()};
  if (x.match_element<proto::Reply>(0))
    return {*type.second, x.get_as<proto::Reply>(0).kind_case()};
  return {*type.second, 0};
}

/// Returns the name of the field that is set in the first oneof of *x*.
std::string kind_name(const google::protobuf::Message& x) {
  auto* which = x.GetReflection()->GetOneofFieldDescriptor(
    x, x.GetDescriptor()->oneof_decl(0));
  return which ? which->name() : "nothing";
}

std::string short_name(const caf::type_erased_tuple& x) {
  if (x.match_element<caf::atom_value>(0))
    return caf::to_string(x.get_as<caf::atom_value>(0));
  if (x.match_element<proto::Request>(0))
    return kind_name(x.get_as<proto::Request>(0));
  if (x.match_element<proto::Reply>(0)) {
    auto& reply = x.get_as<proto::Reply>(0);
    return reply.has_error() ? "refusal" : kind_name(reply) + " reply";
  }
  auto type = x.type(0);
  return type.second ? type_name(*type.second)
                     : caf::numbered_type_names[type.first - 1];
}

/// Returns length and name of the longest list in *x*, as text; empty if it has
/// none.
std::string longest_list(const google::protobuf::Message& x) {
  auto* reflection = x.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection->ListFields(x, &fields);
  auto most = 0;
  std::string name;
  for (auto* field : fields)
    if (field->is_repeated() && reflection->FieldSize(x, field) > most) {
      most = reflection->FieldSize(x, field);
      name = field->name();
    }
  return name.empty() ? "" : std::to_string(most) + " " + name;
}

std::string longest_list_of_kind(const google::protobuf::Message& x) {
  auto* reflection = x.GetReflection();
  auto* which
    = reflection->GetOneofFieldDescriptor(x, x.GetDescriptor()->oneof_decl(0));
  return which && which->message_type()
           ? longest_list(reflection->GetMessage(x, which))
           : "";
}

bool has_task(const google::protobuf::Message& x, const task_id& task,
              const std::string& text) {
  if (auto* ref = dynamic_cast<const proto::TaskRef*>(&x))
    return to_attempt_key(*ref, 0).task == task;
  auto* reflection = x.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection->ListFields(x, &fields);
  for (auto* field : fields) {
    auto is_list = field->is_repeated();
    for (auto i = 0; i < (is_list ? reflection->FieldSize(x, field) : 1); ++i) {
      if (field->message_type() != nullptr
          && has_task(is_list ? reflection->GetRepeatedMessage(x, field, i)
                              : reflection->GetMessage(x, field),
                      task, text))
        return true;
      if (field->type() == google::protobuf::FieldDescriptor::TYPE_STRING
          && text
               == (is_list ? reflection->GetRepeatedString(x, field, i)
                           : reflection->GetString(x, field)))
        return true;
    }
  }
  return false;
}

/// Returns whether *x* begins with one of these types, which has the task.
template <class... Ts>
bool has_task_in(const caf::type_erased_tuple& x, const task_id& task) {
  return (
    (x.match_element<Ts>(0) && has_task(x.get_as<Ts>(0), task, to_string(task)))
    || ...);
}

} // namespace

std::string describe_message(const caf::type_erased_tuple& x) {
  if (x.empty())
    return "nothing";
  auto has = x.match_element<proto::Request>(0)
               ? longest_list_of_kind(x.get_as<proto::Request>(0))
             : x.match_element<proto::Reply>(0)
               ? longest_list_of_kind(x.get_as<proto::Reply>(0))
               : std::string{};
  return short_name(x) + (has.empty() ? "" : ", " + has);
}

std::string type_name(const std::type_info& x) {
  auto status = 0;
  std::unique_ptr<char, decltype(&std::free)> text{
    abi::__cxa_demangle(x.name(), nullptr, nullptr, &status), &std::free};
  std::string name{status == 0 ? text.get() : x.name()};
  auto end = name.find('<');
  auto begin = name.rfind("::", end);
  begin = begin == std::string::npos ? 0 : begin + 2;
  return name.substr(begin, end == std::string::npos ? end : end - begin);
}

const std::string* lasting_name(const caf::type_erased_tuple& x) {
  static const std::string nothing = "nothing";
  if (x.empty())
    return &nothing;
  struct hash {
    size_t operator()(const std::pair<std::type_index, int>& y) const {
      return y.first.hash_code() * 31 + static_cast<size_t>(y.second);
    }
  };
  using names
    = std::unordered_map<std::pair<std::type_index, int>, std::string, hash>;
  static std::mutex mutex;
  // Actors may outlive static variables.
  static auto& known = *new names;
  auto kind = kind_of(x);
  std::lock_guard guard{mutex};
  auto i = known.find(kind);
  if (i == known.end())
    i = known.emplace(kind, short_name(x)).first;
  return &i->second;
}

bool mentions(const caf::type_erased_tuple& x, const task_id& task) {
  // The requests of the trace itself name the task, too.
  if (x.empty()
      || (x.match_element<proto::Request>(0)
          && x.get_as<proto::Request>(0).has_part()))
    return false;
  if (x.match_element<run_event>(0))
    return x.get_as<run_event>(0).key.task == task;
  return has_task_in<proto::Request, proto::Reply, proto::Command,
                     proto::Outcome, proto::Hello, proto::Welcome,
                     proto::Assignments, proto::Report, proto::ReportAck,
                     proto::StopAttempts, proto::SaveCheckpoint,
                     proto::LoadCheckpoint, proto::LogRequest>(x, task);
}

} // namespace coppice
