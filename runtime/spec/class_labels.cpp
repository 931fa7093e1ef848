// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/class_labels.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr char label_chunk_mark = '+';

/// In ascending order, so that sorting keeps the order of the chunks.
constexpr std::string_view label_chunk_numbers = "0123456789abcdef";

constexpr size_t label_chunk_prefix_bytes = 2;

constexpr size_t label_chunk_bytes
  = max_packed_label_bytes / label_chunk_numbers.size();

std::vector<std::string> distinct_rules(std::vector<std::string> rules) {
  std::ranges::sort(rules);
  rules.erase(std::unique(rules.begin(), rules.end()), rules.end());
  return rules;
}

} // namespace

size_t packed_size(std::vector<std::string> rules) {
  return join(distinct_rules(std::move(rules)), ",").size();
}

std::vector<std::string> pack_class_labels(std::vector<std::string> rules) {
  if (rules.size() > label_chunk_numbers.size())
    rules = distinct_rules(std::move(rules));
  if (rules.size() <= label_chunk_numbers.size())
    return rules;
  auto text = join(rules, ",");
  std::vector<std::string> out;
  for (size_t at = 0; at < text.size(); at += label_chunk_bytes)
    out.push_back(
      std::string{label_chunk_mark, label_chunk_numbers.at(out.size())}
      + text.substr(at, label_chunk_bytes));
  return out;
}

std::vector<std::string> unpack_class_labels(std::vector<std::string> labels) {
  auto is_chunk = [](const std::string& x) {
    return x.size() > label_chunk_prefix_bytes && x[0] == label_chunk_mark;
  };
  if (labels.empty() || !std::ranges::all_of(labels, is_chunk))
    return labels;
  std::stringstream text;
  for (auto& chunk : labels)
    text << chunk.substr(label_chunk_prefix_bytes);
  std::vector<std::string> out;
  for (std::string rule; std::getline(text, rule, ',');)
    out.push_back(rule);
  return out;
}

} // namespace coppice
