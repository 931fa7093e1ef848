// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// What is wrong with a running node, one sentence each. Thread-safe.
class node_troubles {
public:
  void set(std::vector<std::string> xs) {
    std::unique_lock guard{lock_};
    known_ = std::move(xs);
  }

  /// Sets the trouble of one part of the node, beside those of `set`. An empty
  /// text ends it.
  void set_of(const std::string& part, std::string text) {
    std::unique_lock guard{lock_};
    if (text.empty())
      of_parts_.erase(part);
    else
      of_parts_[part] = std::move(text);
  }

  std::vector<std::string> get() const {
    std::unique_lock guard{lock_};
    auto all = known_;
    for (auto& [part, text] : of_parts_)
      all.push_back(text);
    return all;
  }

private:
  mutable std::mutex lock_;
  std::vector<std::string> known_;
  std::map<std::string, std::string> of_parts_;
};

} // namespace coppice
