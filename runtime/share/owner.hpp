// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/stable_hash.hpp"
#include "runtime/text/utf8.hpp"

#include <string>
#include <string_view>

// Owners of work; see `Task.owner`.

namespace coppice {

inline constexpr size_t max_owner_bytes = 65;

/// Returns the owner for `Request.by`: "ann" for "client ann" and "token ann",
/// "ann?" (unauthenticated) for "ann@laptop", and "" for a mere address.
inline std::string owner_named_by(std::string_view by) {
  auto cut = [](auto x) { return clean_utf8(x, max_owner_bytes - 1); };
  if (auto at = by.rfind('@'); at != std::string_view::npos)
    return cut(by.substr(0, at)) + '?';
  auto is_proven = by.starts_with("client ") || by.starts_with("token ");
  return is_proven ? cut(by.substr(by.find(' ') + 1)) : "";
}

/// Returns a value of `Request.by` that names *owner*.
inline std::string author_for(const std::string& owner) {
  return owner.empty()          ? ""
         : owner.ends_with('?') ? owner.substr(0, owner.size() - 1) + "@cluster"
                                : "client " + owner;
}

/// Removes the trailing '?' that marks an unauthenticated name.
inline std::string_view bare_owner(std::string_view x) {
  return x.substr(0, x.size() - x.ends_with('?'));
}

/// Returns whether *filter* is empty or names *owner*, authenticated or not.
inline bool is_owner_wanted(std::string_view owner, std::string_view filter) {
  return filter.empty() || bare_owner(owner) == bare_owner(filter);
}

/// Returns the `ClassRow.owner_key` of *owner*; 0 for nobody.
inline uint32_t owner_key(std::string_view owner) {
  return owner.empty() ? 0
                       : static_cast<uint32_t>(stable_hash(bare_owner(owner)));
}

} // namespace coppice
