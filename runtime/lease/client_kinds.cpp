// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/client_kinds.hpp"

#include "runtime/spec/kind_table.hpp"

namespace coppice {

client_kinds::client_kinds(const proto::LeaseTasksRequest& x) {
  for (auto& kind : x.defaults())
    defaults_[kind.name()] = kind.SerializeAsString();
}

proto::KindInfo client_kinds::info(const std::string& kind,
                                   const registered& known) const {
  static const auto built_in = built_in_kinds();
  proto::KindInfo out;
  if (has_defaults(kind) && out.ParseFromString(defaults_.at(kind)))
    out.set_exclusive(known && known->exclusive());
  else if (known)
    out = *known;
  else if (auto* own = built_in.find(kind))
    out = *own;
  out.set_name(kind);
  return out;
}

bool client_kinds::is_current(const std::string& kind,
                              const registered& known) const {
  return known
         && known->SerializeAsString() == info(kind, known).SerializeAsString();
}

} // namespace coppice
