// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/option_fields.hpp"

#include "runtime/invariant.hpp"
#include "runtime/spec/field_paths.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <string>

namespace coppice {

namespace {

bool is_option_key(std::string_view word) {
  return !word.empty()
         && std::ranges::count(option_fields(), word, &option_field::key) > 0;
}

/// Returns what follows the field in an error, without the index into a list.
std::string reason_after_field(std::string_view rest) {
  if (rest.starts_with("['")) {
    auto end = rest.rfind("'] ");
    return std::string{rest.substr(1, end)}.append(rest.substr(end + 2));
  }
  return std::string{rest.substr(rest.find(' ') + 1)};
}

/// Replaces the paths in *text* with keys. Quoted values stay as they are.
std::string replace_paths(std::string text) {
  auto start = text.rfind('\'') + 1;
  for (auto& field : option_fields()) {
    if (field.key.empty() || field.path.find('.') == std::string_view::npos)
      continue;
    if (auto at = text.find(field.path, start);
        at != std::string::npos && text[at + field.path.size()] != '_')
      text.replace(at, field.path.size(), "'" + std::string{field.key} + "'");
  }
  return text;
}

} // namespace

std::string_view key_for_field(std::string_view path) {
  auto all = option_fields();
  auto found = std::ranges::find(all, path, &option_field::path);
  return found == all.end() ? std::string_view{} : found->key;
}

const char* key_of_file(const proto::Environment& x,
                        const proto::FileInput& file) {
  if (x.has_setup() && &file == &x.setup())
    return "setup";
  return x.has_archive() && &file == &x.archive() ? "image" : "setup_input";
}

bool has_option(const proto::TaskSpec& x, std::string_view key) {
  return !key.empty() && std::ranges::any_of(option_fields(), [&](auto& field) {
    return field.key == key && has_field_at(x, field.path);
  });
}

const option_field* find_unmet_requirement(const proto::TaskSpec& x) {
  auto is_set = [&](std::string_view key) { return has_option(x, key); };
  for (auto& field : option_fields())
    if (!field.requires_any[0].empty() && has_field_at(x, field.path)
        && std::ranges::none_of(field.requires_any, is_set))
      return &field;
  return nullptr;
}

void keep_only_result_fields(proto::TaskSpec& x) {
  for (auto& field : option_fields())
    if (!field.changes_result)
      clear_field_at(x, field.path);
  // The jobs of a nested run are compared one by one, when they start.
  if (x.has_flow()) {
    x.mutable_flow()->clear_flow();
    x.mutable_flow()->clear_flows();
  }
}

error with_option_keys(const error& x) {
  std::string_view text = x.message;
  auto subject = text.substr(0, text.find_first_of(" [:"));
  auto key = is_option_key(subject) ? subject : key_for_field(subject);
  // A request has a method and a path, so its errors name the part.
  if (key.empty() || key == "request")
    return {x.code, (key.empty() ? "kind: " : "request: ") + x.message};
  return {x.code,
          std::string{key} + ": "
            + replace_paths(reason_after_field(text.substr(subject.size())))};
}

} // namespace coppice
