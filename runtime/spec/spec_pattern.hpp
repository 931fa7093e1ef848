// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Recognizes encoded specs that differ from a model only in the values of
/// `idempotency_key`, `text` and `data`. Most specs of a batch do, so only the
/// first one has to be parsed and checked.
class spec_pattern {
public:
  /// Matches nothing.
  spec_pattern() = default;

  /// Matches nothing if *model* has another payload, or is split into pieces,
  /// whose placeholders make the text matter.
  /// @param encoded The bytes that *model* was parsed from.
  spec_pattern(const proto::TaskSpec& model, std::string_view encoded);

  /// Returns the idempotency key in *encoded* if it matches. Such a spec passes
  /// `check_spec` if the model does, unless it exceeds the limit on its size.
  std::optional<std::string_view> match(std::string_view encoded) const;

private:
  /// A value that may differ.
  struct wildcard {
    /// The bytes since the previous wildcard, including this field's tag.
    std::string before;
    int field = 0;
  };

  std::vector<wildcard> wildcards_;

  /// The bytes after the last wildcard; `nullopt` if nothing matches.
  std::optional<std::string> end_;
};

} // namespace coppice
