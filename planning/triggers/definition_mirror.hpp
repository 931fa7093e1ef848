// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/batch.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Each node has a copy of all definitions: the cluster tells it which ones have
// changed, and it updates its own to match.

namespace coppice {

/// Recent changes to definitions.
class definition_news {
public:
  /// Forgets all changes up to *version*.
  void begin(uint64_t version) {
    changes_.clear();
    keys_ = 0;
    first_ = last_ = version;
  }

  /// @param keys Keys as `definition_key` returns them.
  void add(uint64_t version, std::vector<std::string> keys);

  /// Returns the keys changed since a version; `nullopt` if it is too long ago.
  std::optional<std::set<std::string>> since(uint64_t version) const;

  uint64_t version() const {
    return last_;
  }

private:
  std::deque<std::pair<uint64_t, std::vector<std::string>>> changes_;

  /// Number of keys in `changes_`.
  size_t keys_ = 0;

  /// Version after which `changes_` is complete.
  uint64_t first_ = 0;

  uint64_t last_ = 0;
};

/// Returns the keys of all definitions that a command changes.
std::vector<std::string> changed_keys(const proto::DefinitionCommand& x);

/// Adds the definitions after *after*, as many as fit in a message.
void add_page(const table_view& view, const std::string& after,
              batch_limit limit, proto::FollowReply& out);

/// Adds the current state of these definitions, or that they are gone.
/// @returns Whether all of them fit; if not, none is added.
bool add_changes(const table_view& view, const std::set<std::string>& keys,
                 batch_limit limit, proto::FollowReply& out);

/// Returns the command that makes the definitions of a node's own cluster match
/// the reply and adds the reply's events. Empty if nothing changes.
proto::DefinitionCommand mirror_command(const table_view& view,
                                        const proto::FollowReply& x);

} // namespace coppice
