// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_faults.hpp"

#include "runtime/stable_hash.hpp"
#include "runtime/task/code_fault.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

uint64_t call_of(const proto::ServiceCall& x) {
  uint64_t out = 0;
  for (auto* part : {&x.id(), &x.method(), &x.target(), &x.body()})
    out = out * 31 + stable_hash(*part);
  return std::max(out, snapshot_call + 1);
}

proto::CodeFault fault_of(const instance_key& key, uint64_t call,
                          std::string cause) {
  proto::CodeFault out;
  out.set_service(key.who.service);
  out.set_epoch(key.epoch);
  out.set_call(call);
  out.set_cause(std::move(cause));
  return out;
}

void service_faults::add(proto::CodeFault x) {
  const std::lock_guard guard{mutex_};
  if (!x.service().empty())
    append_fault(own_, std::move(x));
}

void service_faults::set_shared(std::vector<proto::CodeFault> xs) {
  const std::lock_guard guard{mutex_};
  shared_ = std::move(xs);
}

std::vector<proto::CodeFault> service_faults::own() const {
  const std::lock_guard guard{mutex_};
  return own_;
}

std::string service_faults::cause_of(const std::string& service,
                                     uint64_t call) const {
  const std::lock_guard guard{mutex_};
  for (auto* list : {&own_, &shared_})
    for (auto& x : *list)
      if (x.call() == call && x.service() == service)
        return x.cause();
  return {};
}

} // namespace coppice
