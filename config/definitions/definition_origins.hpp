// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Finds the definitions that came from the files of a `coppice apply` earlier,
/// and that none of these files has any more.
class definition_origins {
public:
  /// @param file As the user has named it.
  /// @param id See `DefinitionOrigin::file`.
  void add(const std::string& file, uint64_t id,
           const proto::DefinitionCommand& content);

  /// Returns what to ask the cluster; an empty request if there is nothing.
  proto::FlowsRequest request() const;

  /// Adds the origins that the cluster must learn to *change*, and with
  /// *prunes* the removal of the leftovers.
  /// @returns A line for each leftover that is removed, and one for each other.
  std::pair<std::vector<std::string>, std::vector<std::string>>
  complete(const proto::FlowsReply& known, bool prunes,
           proto::DefinitionCommand& change) const;

private:
  using key = std::pair<proto::DefinitionOrigin::Kind, std::string>;

  std::map<key, uint64_t> present_;
  std::map<uint64_t, std::string> files_;

  /// The sources and the products of the triggers from crontabs.
  std::set<std::string> sources_;
  std::set<std::string> products_;
};

} // namespace coppice
