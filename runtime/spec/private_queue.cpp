// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/private_queue.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/sha256.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/name_rule.hpp"

namespace coppice {

std::string label_of_queue(const private_queue& x) {
  sha256 hash;
  for (auto part :
       {x.product.empty() ? std::string_view{default_product} : x.product,
        x.name, x.owner}) {
    hash.update(part);
    hash.update("/"); // Unambiguous: only the last part can contain a slash.
  }
  return std::string{queue_label_prefix} + hash.finish().substr(0, 32);
}

result<> check_private_queue(const proto::TaskSpec& x) {
  constexpr int max_trees = 64;
  auto& kind = kind_of_private_queues().name();
  if (x.queue().empty())
    return x.trees().empty() ? result<>{ok()}
                             : bad_field("trees", "needs queue");
  if (!is_name(x.queue(), 64))
    return bad_field("queue", "must be 1 to 64 letters, digits and any of ._-");
  if (x.kind() != kind)
    return bad_field("queue", "needs the kind '" + kind + "'");
  if (!x.labels().empty() || !x.node().empty() || !x.exclude_nodes().empty()
      || x.weight() > 1 || x.has_split())
    return bad_field("queue",
                     "cannot be used with labels, nodes, weight or split");
  auto is_tree = [](auto& id) { return is_object_id(id, object_kind::tree); };
  if (x.trees_size() > max_trees || !std::ranges::all_of(x.trees(), is_tree))
    return bad_field("trees", "must have at most 64 ids from POST /v1/inputs");
  return ok();
}

} // namespace coppice
