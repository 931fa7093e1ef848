// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace coppice {

/// Why a list of results is lost. Replicas write it, too.
inline constexpr std::string_view results_too_large
  = "the results of all pieces together have more than 16 KiB";

/// The results of the pieces of a distributed job, as a JSON list of strings.
///
/// Replicas write it, so it must be the same in every version.
class result_list {
public:
  /// @param max_bytes Maximum size; a longer list has no text.
  explicit result_list(size_t max_bytes) : max_bytes_(max_bytes) {
    // nop
  }

  void add(std::string_view result);

  /// Returns whether the list is too long, so further results do not matter.
  bool is_full() const {
    return text_.size() + 1 > max_bytes_;
  }

  /// Returns whether the list is too long, and has a result that is not empty.
  bool is_lost() const {
    return is_full() && says_something_;
  }

  /// Returns the list, or an empty string if it is too long or all results are
  /// empty. Without any results it is `[]`.
  std::string text() const;

private:
  size_t max_bytes_;

  std::string text_{"["};

  bool says_something_ = false;
};

} // namespace coppice
