// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <map>
#include <optional>
#include <string>

namespace coppice {

/// The defaults that a scheduling client gives for its kinds.
class client_kinds {
public:
  /// What a shard has registered for a kind.
  using registered = std::optional<proto::KindInfo>;

  client_kinds() = default;

  explicit client_kinds(const proto::LeaseTasksRequest& x);

  bool has_defaults(const std::string& kind) const {
    return defaults_.contains(kind);
  }

  /// Returns the `KindInfo` that the client registers. If the client gives no
  /// defaults, it keeps those of the nodes that also run the kind.
  proto::KindInfo info(const std::string& kind, const registered& known) const;

  /// Returns whether registering the kind would change nothing.
  bool is_current(const std::string& kind, const registered& known) const;

  bool operator==(const client_kinds&) const = default;

private:
  /// The `KindInfo` of each kind, serialized so that it can be compared.
  std::map<std::string, std::string> defaults_;
};

} // namespace coppice
