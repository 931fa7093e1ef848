// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/executor_options.hpp"

#include "actors/messages.hpp"
#include "actors/worker/launcher_link.hpp"
#include "files/copies/work_disk.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/label_rules.hpp"
#include "storage/tables/tables.hpp"

#include <unistd.h>

#include <random>

namespace coppice {

namespace {

/// Returns the kinds that an EXECUTOR can run.
std::map<std::string, proto::KindInfo> kinds_of(const executor_options& x) {
  std::map<std::string, proto::KindInfo> out;
  auto defaults = built_in_kinds();
  for (auto* built_in : {"noop", "sleep"})
    out[built_in] = *defaults.find(built_in);
  for (auto& kind : x.kinds)
    out[kind.info.name()] = kind.info;
  for (auto& [kind, starter] : x.starters)
    if (auto* info = defaults.find(kind))
      out.try_emplace(kind, *info);
  return out;
}

/// Builds the message with which the worker registers.
proto::Hello hello_of(const executor_options& x) {
  proto::Hello out;
  out.set_node(x.node);
  out.set_cluster(x.cluster);
  out.set_incarnation(x.incarnation);
  out.set_protocol(protocol_version);
  out.set_format(tables_format);
  for (auto& [kind, info] : kinds_of(x))
    *out.add_kinds() = info;
  for (auto& label : x.labels)
    out.add_labels(label);
  out.set_slots(x.slots);
  out.set_shard(x.shard);
  out.set_host(own_host_name());
  out.mutable_crashes()->Add(x.crashes.begin(), x.crashes.end());
  out.set_pid(static_cast<uint64_t>(::getpid()));
  return out;
}

/// Builds the template of the worker's requests for tasks.
proto::Pull pull_of(const executor_options& x) {
  proto::Pull out;
  out.set_node(x.node);
  out.set_incarnation(x.incarnation);
  for (auto& [kind, info] : kinds_of(x))
    out.add_kinds(kind);
  for (auto& label : x.labels)
    out.add_labels(label);
  for (auto& label : x.tools)
    out.add_labels(label);
  for (auto label : builtin_labels)
    out.add_labels(std::string{label});
  return out;
}

} // namespace

runner_options runner_options_of(const executor_options& x) {
  runner_options out;
  out.node = x.node;
  out.cluster = x.cluster;
  out.shard = x.shard;
  out.slots = x.slots;
  out.pool = x.pool;
  out.kinds = kinds_of(x);
  for (auto& [kind, starter] : x.starters)
    out.kinds_with_folder.insert(kind);
  out.next_launch_id = next_launch_id;
  out.term_grace = x.term_grace;
  out.stop_budget = x.stop_budget;
  out.slot_patience = x.slot_patience;
  return out;
}

session_options session_options_of(const executor_options& x) {
  session_options out;
  out.hello = hello_of(x);
  out.pull = pull_of(x);
  out.first_connection = x.first_connection;
  if (x.room)
    out.files = x.room->recent();
  out.keepalive = x.keepalive;
  out.backoff_min = x.backoff_min;
  out.backoff_max = x.backoff_max;
  out.max_shutdown = longest_stop(x);
  out.seed = x.seed != 0 ? x.seed : std::random_device{}();
  return out;
}

} // namespace coppice
