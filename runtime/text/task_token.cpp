// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/task_token.hpp"

#include "runtime/invariant.hpp"
#include "runtime/text/base64url.hpp"

#include <sys/random.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace coppice {

namespace {

constexpr size_t task_secret_bytes = 18;

bool is_token_character(unsigned char c) {
  return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
}

} // namespace

std::string make_task_token(const std::string& task) {
  std::string secret(task_secret_bytes, '\0');
  auto n = ::getrandom(secret.data(), secret.size(), 0);
  COPPICE_ASSERT(std::cmp_equal(n, secret.size()));
  return std::string{task_token_prefix} + task + '.' + to_base64url(secret);
}

std::string task_in_token(std::string_view token) {
  if (!token.starts_with(task_token_prefix)
      || token.size() > max_task_token_bytes
      || !std::ranges::all_of(token, is_token_character))
    return {};
  token.remove_prefix(task_token_prefix.size());
  return std::string{token.substr(0, token.rfind('.'))};
}

void mask_task_tokens(std::string& text) {
  for (auto at = text.find(task_token_prefix); at != text.npos;
       at = text.find(task_token_prefix, at)) {
    auto end = std::min(text.size(), at + max_task_token_bytes);
    while (at < end && is_token_character(static_cast<unsigned char>(text[at])))
      text[at++] = '*';
  }
}

} // namespace coppice
