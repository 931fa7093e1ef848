// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/toml_reader.hpp"
#include "proto/task.pb.h"

namespace coppice {

/// Reads a flow from the keys at the top of a file.
class flow_reader {
public:
  /// @param in Must outlive this object, and so must *out*.
  flow_reader(toml_reader& in, proto::Flow& out) : in_(in), out_(out) {
    // nop
  }

  toml_reader::key_readers keys();

  /// Reads the jobs. Call it after all keys were read.
  void finish();

private:
  toml_reader& in_;

  proto::Flow& out_;

  const toml_value* defaults_ = nullptr;

  const toml_value* jobs_ = nullptr;
};

} // namespace coppice
