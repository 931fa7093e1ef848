// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_vitals.hpp"

#include "runtime/health/regeneration/process_rules.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/service/service_rules.hpp"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

// Null unless the program is linked with jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, size_t*, void*,
                                     size_t);

namespace coppice {

namespace {

/// Minimum number of answers for a meaningful median.
constexpr uint64_t least_answers = 8;

/// Over a shorter span, response times are mere chance.
constexpr auto least_latency_span = std::chrono::seconds{10};

/// Returns the bytes that are allocated, with `malloc` or with `new`.
double heap_bytes() {
  auto system = ::mallinfo2();
  size_t own = 0;
  if (::mallctl != nullptr) {
    // Writing the epoch refreshes the statistics.
    uint64_t epoch = 1;
    auto size = sizeof(own);
    ::mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch));
    ::mallctl("stats.allocated", &own, &size, nullptr, 0);
  }
  return static_cast<double>(system.uordblks + system.hblkhd + own);
}

void add_gauges(std::vector<vital_measure>& to, const local_service& service,
                const process_findings& found, double load) {
  for (auto& x : service.gauges) {
    auto value = found.gauges.find(x.name());
    if (value == found.gauges.end())
      continue;
    auto name = std::string_view{x.metric()}.substr(0, x.metric().find('{'));
    auto& y = to.emplace_back(
      vital_measure{x.name(), name.find("bytes") == name.npos ? "" : "B",
                    value->second.last, x.limit(), load});
    y.initial = value->second.first;
    y.is_gauge = true;
  }
}

/// Adds the silence of a process, if it hangs.
void add_silence(google::protobuf::RepeatedPtrField<proto::Vital>& to,
                 const local_service& service, const process_findings& found) {
  if (!is_hung(service, found))
    return;
  auto& x = *to.Add();
  x.set_name(silence_vital);
  x.set_unit("s");
  x.set_value(static_cast<double>(found.silence.count()) / 1'000);
  x.set_limit(static_cast<double>(service.hang_timeout_ms) / 1'000);
  x.set_worn(true);
}

} // namespace

std::vector<vital_measure> vitals_of(const process_sizes& x,
                                     const vital_room& room, double load) {
  auto number = [](uint64_t y) { return static_cast<double>(y); };
  return {
    {"memory", "B", number(x.memory_bytes), number(room.memory.limit), load,
     number(room.memory.available)},
    {"files", "", number(x.open_files), number(x.files_limit), load},
    {"threads", "", number(x.threads), number(room.threads.limit), load,
     number(room.threads.available)},
  };
}

vital_limits vital_limits_of(const node_config::ageing_section& x) {
  vital_limits out;
  auto& growth = out.sizes.growth;
  growth.warm_up = x.warm_up;
  growth.bucket = x.resolution;
  out.latency.growth = growth;
  out.latency.growth.bucket
    = std::max(growth.bucket, growth_limits::seconds{least_latency_span});
  out.latency.limit_ms = static_cast<double>(x.latency_limit.count());
  out.memory = x.memory_limit;
  return out;
}

std::optional<proto::DiskSpace> disk_space(const std::filesystem::path& dir,
                                           uint64_t reserve_bytes) {
  std::error_code failed;
  auto space = std::filesystem::space(dir, failed);
  if (failed)
    return std::nullopt;
  proto::DiskSpace out;
  out.set_size_bytes(space.capacity);
  out.set_free_bytes(space.available);
  out.set_reserve_bytes(reserve_bytes);
  return out;
}

node_vitals::node_vitals(const vital_limits& limits,
                         std::shared_ptr<const local_services> services)
  : limits_(limits),
    services_(std::move(services)),
    began_(std::chrono::steady_clock::now()),
    self_(limits.sizes) {
  // nop
}

void node_vitals::measure(proto::VitalsRequest& out) {
  auto now = std::chrono::steady_clock::now();
  // About the age of the process, since this object is made at its start.
  out.set_age_ms(static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(now - began_)
      .count()));
  auto groups = control_groups();
  room_ = {memory_room(groups), threads_room(groups)};
  measure_self(out, now);
  if (services_)
    measure_services(out, now);
}

void node_vitals::measure_self(proto::VitalsRequest& out, time_point now) {
  if (auto sizes = coppice::measure_process(::getpid())) {
    auto xs = vitals_of(*sizes, room_for(limits_.memory), 0);
    xs.push_back({"heap", "B", heap_bytes(), 0, 0});
    self_.add(now - began_, xs);
  }
  self_.describe(*out.mutable_vitals());
}

void node_vitals::measure_services(proto::VitalsRequest& out, time_point now) {
  auto services = services_->all();
  // Native services live in this process.
  std::erase_if(services, [](auto& x) { return x.second.pid == 0; });
  group_meter::commands groups;
  for (auto& [who, service] : services)
    groups[service.pid] = service.launch;
  auto sizes = meter_.measure(groups);
  std::map<instance_key, watched> kept;
  for (auto& [who, service] : services) {
    instance_key key{who, service.epoch};
    kept.insert(instances_.extract(key));
    if (!kept.contains(key))
      kept.emplace(key, watched{now, ageing_watch{limits_.sizes},
                                latency_watch{limits_.latency}, now});
    auto& x = kept.at(key);
    auto found = services_->findings_of(key);
    watch_process(x, service, found, sizes[service.pid], now);
    auto& said = *out.add_instances();
    said.set_service(who.service);
    said.set_instance(who.instance);
    said.set_epoch(service.epoch);
    x.sizes.describe(*said.mutable_vitals());
    x.latency.describe(*said.mutable_vitals());
    for (auto& vital : *said.mutable_vitals())
      if (service.may_grow
          && (vital.limit() <= 0 || vital.value() < full_share * vital.limit()))
        vital.clear_worn();
    add_silence(*said.mutable_vitals(), service, found);
  }
  instances_ = std::move(kept);
}

vital_room node_vitals::room_for(uint64_t memory_limit) const {
  auto out = room_;
  if (memory_limit > 0)
    out.memory.limit = memory_limit;
  return out;
}

void node_vitals::watch_process(watched& x, const local_service& service,
                                const process_findings& found,
                                const process_sizes& sizes,
                                time_point now) const {
  using seconds = std::chrono::duration<double>;
  auto requests = service.answers->begun();
  auto pause = seconds{now - x.measured}.count();
  auto load
    = pause > 0 ? static_cast<double>(requests - x.requests) / pause : 0;
  x.measured = now;
  x.requests = requests;
  auto xs = vitals_of(sizes, room_for(service.memory_limit), load);
  xs.front().initial = static_cast<double>(found.initial_memory);
  add_gauges(xs, service, found, load);
  x.sizes.add(now - x.began, xs);
  if (service.answers->count() >= least_answers)
    x.latency.add(now - x.began, service.answers->take().median_ms);
}

} // namespace coppice
