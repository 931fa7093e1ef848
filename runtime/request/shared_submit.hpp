// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/batch.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"

#include <optional>
#include <string>

// Limits for batching single-task submits into one request.

namespace coppice {

inline constexpr batch_limit shared_submit_limit{200, size_t{128} << 10};

/// Returns a key that is equal for submits that can be batched; `nullopt` if
/// *x* must be sent alone. Only tasks of one product and without files are
/// batched, so that none waits for a group that it does not need.
inline std::optional<std::string> sharing_key(const proto::Request& x) {
  proto::TaskSpec spec;
  if (x.submit().specs_size() != 1 || !x.group().empty()
      || !spec.ParseFromString(x.submit().specs(0)) || uses_files(spec))
    return std::nullopt;
  return std::string{effective_product(spec)} + '\0' + x.by() + '\0'
         + std::to_string(x.role()) + x.task_token();
}

/// Moves the answer for one task out of the answer to a shared submit.
inline proto::Reply take_share(proto::Reply& whole, int place) {
  proto::Reply out;
  if (whole.has_error())
    *out.mutable_error() = whole.error();
  else if (place < whole.submit().items_size())
    out.mutable_submit()->add_items()->Swap(
      whole.mutable_submit()->mutable_items(place));
  return out;
}

} // namespace coppice
