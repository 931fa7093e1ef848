// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/files/manifest.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace coppice {

struct file_access;

/// The paths from *first* on, and before *end* unless that is empty.
struct path_range {
  std::string first{};
  std::string end{};
};

/// Returns the range of all paths below *folder*.
path_range paths_below(const std::string& folder);

/// Reads parts of stored trees, and fetches only the pages that it needs. Keeps
/// the recent ones in memory. Thread-safe. Errors are those of `read_objects`.
class tree_reader {
public:
  /// Returns the entries of a manifest within *range*.
  result<manifest> entries(const file_access& how, const std::string& tree,
                           const path_range& range);

  /// Returns an item of a stored list.
  result<std::string> item(const file_access& how, const std::string& tree,
                           uint32_t number);

  /// Fetches many small trees in two requests.
  result<> prefetch(const file_access& how,
                    const std::vector<std::string>& trees);

private:
  /// Returns decoded trees or pages.
  template <class T>
  result<std::vector<std::shared_ptr<const T>>>
  load(const file_access& how, const std::vector<std::string>& ids);

  template <class T>
  result<std::shared_ptr<const T>>
  load_one(const file_access& how, const std::string& id);

  /// Returns the page at which to begin reading the entries from *path* on.
  result<int> find_page(const file_access& how, const proto::FileTree& root,
                        const std::string& path);

  /// Guards the members below.
  std::mutex lock_;

  /// The letter of an id gives the type.
  std::map<std::string, std::shared_ptr<const void>> objects_;

  size_t bytes_ = 0;
};

} // namespace coppice
