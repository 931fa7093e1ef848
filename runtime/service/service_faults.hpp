// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/service.pb.h"
#include "runtime/service/local_services.hpp"

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

namespace coppice {

/// Values of `CodeFault.call` that no request has.
inline constexpr uint64_t load_call = 0;
inline constexpr uint64_t snapshot_call = 1;

/// Returns the `CodeFault.call` of a request, which is equal for its
/// repetitions.
uint64_t call_of(const proto::ServiceCall& x);

/// Describes a call into an instance of a native service.
proto::CodeFault fault_of(const instance_key& key, uint64_t call,
                          std::string cause = {});

/// The calls that have crashed, hung or broken native services, and must not be
/// repeated. Nodes exchange them through the SERVICE_PLACER. Thread-safe.
class service_faults {
public:
  /// Records a fault on this node, if it is that of a service.
  void add(proto::CodeFault x);

  /// Replaces the faults that the cluster knows.
  void set_shared(std::vector<proto::CodeFault> xs);

  /// Returns the faults on this node.
  std::vector<proto::CodeFault> own() const;

  /// Returns what a call has caused before; empty if nothing.
  std::string cause_of(const std::string& service, uint64_t call) const;

private:
  mutable std::mutex mutex_;

  std::vector<proto::CodeFault> own_;

  std::vector<proto::CodeFault> shared_;
};

} // namespace coppice
