// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/process_start.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "worker/commands/start_command.hpp"

#include <cstring>
#include <map>
#include <string>
#include <utility>

namespace coppice {

namespace {

std::string substitute_port(std::string text, uint16_t port) {
  for (auto i = text.find(port_word); i != std::string::npos;
       i = text.find(port_word, i))
    text.replace(i, port_word.size(), std::to_string(port));
  return text;
}

} // namespace

proto::StartCommand
start_command_of(const instance_start& x,
                 const google::protobuf::RepeatedPtrField<std::string>& words,
                 uint16_t port) {
  proto::StartCommand out;
  for (auto& word : words)
    out.add_argv(substitute_port(word, port));
  add_resources(x.spec.resources(), out);
  // A protobuf map has no order; this one is always the same.
  std::map<std::string, std::string> environment(x.spec.environment().begin(),
                                                 x.spec.environment().end());
  for (auto& [key, value] : environment)
    add_variable(out, key, substitute_port(value, port));
  if (port != 0)
    add_variable(out, "PORT", std::to_string(port));
  add_variable(out, "COPPICE_SERVICE", x.spec.name());
  add_variable(out, "COPPICE_INSTANCE", std::to_string(x.who.instance));
  add_variable(out, "COPPICE_EPOCH", std::to_string(x.epoch));
  out.set_working_folder(x.spec.working_folder());
  if (x.lease)
    out.set_ends_at_ns(x.lease->at().count());
  return out;
}

local_service local_service_of(const instance_start& x, uint16_t port) {
  local_service out;
  out.epoch = x.epoch;
  out.port = port;
  out.lease = x.lease;
  out.memory_limit = x.spec.memory_limit() > 0 ? x.spec.memory_limit()
                                               : x.spec.resources().ram_bytes();
  out.may_grow = x.spec.may_grow();
  out.health_path = x.spec.health_path();
  if (x.spec.hosts_size() > 0)
    out.health_host = x.spec.hosts(0);
  if (x.spec.health_interval_ms() > 0)
    out.health_interval_ms = x.spec.health_interval_ms();
  out.request_timeout_ms = request_timeout_of(x.spec).count();
  out.hang_timeout_ms = hang_timeout_of(x.spec).count();
  out.gauges.assign(x.spec.gauges().begin(), x.spec.gauges().end());
  return out;
}

proto::AttemptNote note_of(const instance_start& x, uint16_t port) {
  proto::AttemptNote note;
  auto& out = *note.mutable_instance();
  *out.mutable_spec() = x.spec;
  out.set_number(x.number);
  out.set_shard(x.shard);
  out.set_instance(x.who.instance);
  out.set_epoch(x.epoch);
  out.set_port(port);
  if (x.room)
    for (auto& name : x.room->devices())
      out.add_devices(name);
  return note;
}

std::string describe_exit(const proto::CommandExited& x) {
  if (x.exceeded_ram())
    return "was killed, because it needs more than its ram";
  if (x.how_case() == proto::CommandExited::kSignal)
    return "was ended by signal " + std::to_string(x.signal()) + " ("
           + ::strsignal(x.signal()) + ")";
  return "ended with exit code " + std::to_string(x.code());
}

} // namespace coppice
