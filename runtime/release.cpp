// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/release.hpp"

#include "runtime/text/strings.hpp"

#include <utility>

namespace coppice {

namespace {

/// Returns the major and the minor number; a missing one is 0.
std::pair<unsigned, unsigned> release_numbers(std::string_view x) {
  auto first = take_number<unsigned>(x);
  if (!first || !x.starts_with('.'))
    return {first.value_or(0), 0};
  return {*first, leading_number<unsigned>(x.substr(1)).value_or(0)};
}

} // namespace

bool is_supported_release(std::string_view version) {
  return release_numbers(version) >= release_numbers(oldest_supported_release);
}

error unsupported_node(const std::string& node) {
  // Not `ec::conflict`, which would make the node restart again and again.
  return {ec::protocol_violation,
          "node " + node + " runs a version before "
            + std::string{oldest_supported_release}
            + ", which this cluster does not support: upgrade it"};
}

} // namespace coppice
