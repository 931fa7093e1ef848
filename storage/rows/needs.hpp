// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"

#include <map>
#include <string>
#include <utility>

namespace coppice {

/// Sums up the resources that waiting tasks need, by kind and labels.
class need_table {
public:
  void add(const proto::ClassRow& x, uint64_t tasks);

  void add(const proto::Need& x);

  /// Replaces the needs in *out*.
  void write(proto::CountsReply& out) const;

private:
  std::map<std::pair<std::string, std::string>, proto::Need> all_;
};

} // namespace coppice
