// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_settings.hpp"

#include "config/node/announced_host.hpp"
#include "config/node/values.hpp"
#include "files/chunk_cache.hpp"
#include "files/copies/work_disk.hpp"
#include "files/environments/environment_shelf.hpp"
#include "files/s3/curl_library.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/gpu_devices.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/shared_room.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/text/strings.hpp"
#include "worker/environments/build_tools.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace coppice {

namespace {

/// Precision of the timers in a group with several managers.
constexpr auto group_tick = std::chrono::milliseconds{10};

std::vector<std::string> label_list(const node_config& x) {
  std::vector<std::string> result;
  for (auto& [key, value] : x.worker.labels)
    result.push_back(key + '=' + value);
  return result;
}

/// Returns the labels for a worker's secrets, and for the users that it has.
std::vector<std::string> rights_labels(const command_rights& x) {
  std::set<std::string> all;
  // A task that is no member's asks for the name alone.
  if (x.secrets)
    for (auto& name : x.secrets->names())
      for (auto& text : {name, name.substr(name.find('/') + 1)})
        all.insert(std::string{secret_label_prefix} + text);
  if (x.user)
    all.emplace(runs_members_label);
  return {all.begin(), all.end()};
}

state_replicator_options replication(const node_config& x, uint64_t member,
                                     uint64_t incarnation) {
  state_replicator_options options;
  options.shards = x.cluster.shards;
  options.upgrade_after = x.cluster.upgrade_after;
  options.raft.election_timeout = x.raft.election_timeout;
  options.raft.heartbeat = x.raft.heartbeat;
  options.raft.trailing_entries = x.raft.trailing_entries;
  options.trim_step
    = std::clamp<uint64_t>(x.raft.trailing_entries / 4, 1, 1'024);
  options.raft.seed = static_cast<uint32_t>(incarnation ^ member);
  options.raft.max_entry_bytes = x.task.max_payload_bytes + (size_t{1} << 20);
  options.raft.max_inflight_bytes
    = options.raft.max_inflight_entries * options.raft.max_entry_bytes;
  options.reserve_bytes = x.storage.reserve_bytes;
  options.node = x.node.id;
  options.has_saved_managers = x.cluster.has_saved_managers;
  for (auto& manager : x.cluster.managers) {
    auto& row = options.managers.emplace_back();
    row.set_name(manager.node);
    row.set_address(to_string(manager.address));
  }
  if (!x.cluster.managers.empty())
    options.tick = std::min(options.tick, group_tick);
  options.resting_tick = std::chrono::milliseconds{500};
  return options;
}

regenerator_options regeneration(const node_config::regeneration_section& x) {
  regenerator_options options;
  options.by_itself = x.automatic;
  options.policy.max_parallel = x.max_parallel;
  options.policy.capacity_floor = x.capacity_floor / 100.0;
  options.policy.cooldown = x.cooldown;
  options.policy.every = x.every;
  options.policy.quiet = x.quiet;
  options.drain = x.drain;
  return options;
}

file_options file_options_of(const node_config::files_section& x) {
  file_options out{
    .policy = {}, .keys = x.keys, .cleans_restored = x.clean_restored};
  out.limits = {x.max_size_bytes, x.max_total_bytes};
  auto& policy = out.policy;
  policy.bucket = x.store;
  if (policy.bucket && policy.bucket->folder().empty()) {
    policy.bucket->set_endpoint(x.endpoint);
    policy.bucket->set_region(x.region);
  }
  if (policy.bucket) {
    policy.bucket->set_owner(make_idempotency_key().substr(0, 16));
    policy.grace = std::chrono::days{7};
  }
  policy.grace = x.grace.value_or(policy.grace);
  return out;
}

uint64_t disk_size_of(const node_config& x) {
  std::error_code err;
  auto disk = std::filesystem::space(x.data.dir, err);
  return err ? 0 : disk.capacity;
}

/// Returns the URL of a port; empty if the system chooses it.
/// @param name Replaces an address that stands for all.
std::string url_of(host_port at, const std::string& name, bool is_secure) {
  if (is_wildcard(at))
    at.host = name;
  return at.port == 0 ? ""
                      : (is_secure ? "https://" : "http://") + to_string(at);
}

} // namespace

std::string address_list(const std::vector<host_port>& xs) {
  return join(xs, ", ", [](auto& x) { return to_string(x); });
}

file_access file_access_of(const node_config& x) {
  if (auto doubt = x.files.keys.empty() ? "" : s3::doubt_curl(); !doubt.empty())
    log::warn("{}: {}", x.where("files.keys"), doubt);
  auto disk_bytes = disk_size_of(x);
  auto cache_bytes = x.files.cache_bytes.value_or(
    std::max(uint64_t{2} << 30, disk_bytes / 10));
  file_access out;
  out.keys = x.files.keys;
  out.cache = std::make_shared<chunk_cache>(x.data.dir / "cache", cache_bytes);
  out.shared_folder = x.files.store ? x.files.store->folder() : "";
  out.readonly_inputs = std::make_shared<environment_shelf>(
    x.shared_folder() / "inputs",
    environment_shelf::limits{x.worker.environments_keep,
                              std::max(cache_bytes, disk_bytes / 3),
                              x.storage.reserve_bytes, !x.worker.user.empty()});
  return out;
}

std::shared_ptr<work_disk> work_disk_of(const node_config& x,
                                        const file_access& files) {
  return std::make_shared<work_disk>(
    x.attempts_folder(),
    work_disk::limits{x.storage.reserve_bytes, !x.node.roles.manager,
                      size_t{3} * x.worker.slots},
    files.cache, files.readonly_inputs);
}

std::shared_ptr<environment_shelf> environments_of(const node_config& x) {
  constexpr auto min_budget = uint64_t{20} << 30;
  std::error_code why;
  auto disk = std::filesystem::space(x.shared_folder(), why).capacity;
  auto budget = std::max<uint64_t>(why ? 0 : disk / 4, min_budget);
  return std::make_shared<environment_shelf>(
    x.shared_folder() / "environments",
    environment_shelf::limits{x.worker.environments_keep,
                              x.worker.environments_max_bytes.value_or(budget),
                              x.storage.reserve_bytes, !x.worker.user.empty()});
}

group_options group_options_of(const node_config& x, uint64_t member,
                               uint64_t incarnation) {
  group_options options;
  options.replicate = replication(x, member, incarnation);
  options.regenerate = regeneration(x.regeneration);
  options.files = file_options_of(x.files);
  options.start.self = {x.node.id, incarnation};
  options.start.dedupe_window = x.dedupe.window;
  options.accept.node = x.node.id;
  options.accept.settling = std::chrono::seconds{1};
  options.follow.date_interval = std::chrono::seconds{5};
  options.follow.lease = x.lease.duration;
  options.follow.patience = x.lease.patience;
  options.follow.down_after = x.keepalive.limit;
  options.follow.stop_grace = x.task.term_grace + std::chrono::seconds{5};
  options.follow.history.keep = x.ended_kept();
  options.follow.history.dedupe_window = x.dedupe.window;
  options.follow.history.keeps_results = true;
  options.follow.awaits_facts = true;
  options.follow.history.firings = x.history.firings;
  options.place.hosts = host_limits(x.lease.duration);
  options.place.configured = x.services;
  options.accept.max_payload_bytes = x.task.max_payload_bytes;
  options.follow.max_payload_bytes = x.task.max_payload_bytes;
  options.start.max_payload_bytes = x.task.max_payload_bytes;
  auto& bad = options.accept.bad_nodes;
  bad.failures = x.quarantine.failures;
  bad.fast = x.quarantine.fast;
  bad.backoff_min = x.quarantine.backoff;
  bad.backoff_max = std::max(bad.backoff_max, bad.backoff_min);
  auto& observe = options.observe;
  observe.cluster = x.cluster.name;
  observe.forget_after = x.lease.duration;
  observe.limits.limit = x.keepalive.limit;
  observe.limits.settling = observe.limits.longest_search();
  // After this time without a leader, the other managers elect a new one.
  observe.deposed_after = 2 * x.raft.election_timeout;
  return options;
}

std::chrono::milliseconds stop_budget_of(const node_config& x) {
  return x.keeper.stop_timeout * 4 / 5;
}

executor_options executor_options_of(const node_config& x,
                                     uint64_t incarnation) {
  executor_options options;
  options.node = x.node.id;
  options.incarnation = incarnation;
  options.cluster = x.cluster.name;
  options.labels = label_list(x);
  options.slots = x.worker.slots;
  options.data_dir = x.data.dir;
  options.keepalive = x.keepalive.interval;
  options.term_grace = x.task.term_grace;
  options.stop_budget = stop_budget_of(x);
  options.logs = {x.worker.logs_keep, x.worker.logs_max_bytes};
  options.folders = {x.worker.folders_keep, x.worker.folders_max_bytes,
                     x.storage.reserve_bytes};
  options.output = output_limits_of(x);
  return options;
}

service_host_options service_options_of(const node_config& x,
                                        uint64_t incarnation) {
  service_host_options options;
  options.node = x.node.id;
  options.incarnation = incarnation;
  options.folder = x.data.dir / "services";
  options.output = output_limits_of(x);
  options.term_grace = x.task.term_grace;
  options.stop_grace = x.keeper.stop_timeout * 9 / 10;
  options.homes = x.shared_folder() / "service-files";
  options.has_amd_gpus = find_gpus().is_amd;
  options.boot_time = read_boot_time;
  return options;
}

std::shared_ptr<slot_pool> make_slot_pool(const node_config& x) {
  constexpr auto most_reserve = uint64_t{4} << 30;
  auto all = memory_room(control_groups()).limit;
  auto ram
    = x.worker.ram_bytes.value_or(all - std::min(all / 10, most_reserve));
  if (ram > all)
    log::warn("{}: this node has only {} MiB, so the kernel may kill even "
              "tasks that stay within their ram limit",
              x.where("worker.ram"), all >> 20);
  auto given = find_gpus("/", x.worker.gpus ? "" : list_nvidia_gpus());
  auto gpus = x.worker.gpus.value_or(given.names);
  for (auto& name : gpus)
    if (!given.variable.empty() && std::ranges::count(given.names, name) == 0)
      log::warn("{}: GPU {} is not in this node's {}, so it may belong to "
                "somebody else; 'auto' offers only the GPUs listed there",
                x.where("worker.gpus"), name, given.variable);
  if (!x.worker.gpus && gpus.empty())
    log::warn("{}: no GPU was found", x.where("worker.gpus"));
  return std::make_shared<slot_pool>(
    x.worker.slots, ram_to_book(ram >> 20 << 20), std::move(gpus));
}

proto::NodeResources resources_of(const slot_pool& pool, uint64_t used_bytes) {
  auto all = pool.capacity();
  auto promised = pool.booked();
  proto::NodeResources out;
  out.set_ram_bytes(all.ram_mib << 20);
  out.set_promised_ram_bytes(promised.ram_mib << 20);
  out.set_used_ram_bytes(used_bytes);
  out.set_gpus(all.whole_gpus());
  out.set_promised_gpus(promised.whole_gpus());
  out.set_promised_milli_gpus(promised.gpu_part());
  out.set_promised_slots(promised.slots);
  if (auto load = 0.0; ::getloadavg(&load, 1) == 1)
    out.set_load(load);
  static const auto processors = std::thread::hardware_concurrency();
  out.set_processors(processors);
  return out;
}

void set_rights(const node_config& x, const command_rights& rights, bool is_own,
                executor_options& out) {
  out.secrets = rights.secrets;
  out.user = rights.user;
  for (auto& label : rights_labels(rights))
    out.labels.push_back(label);
  if (rights.user)
    out.work_dir = x.work_folder() / (is_own ? "own-" : "");
}

output_limits output_limits_of(const node_config& x) {
  output_limits out;
  out.most_bytes = x.worker.output_max_bytes;
  out.reserve_bytes = x.storage.reserve_bytes;
  return out;
}

proto::NodeCard card_of(const node_config& x, host_port listening,
                        const node_security& security) {
  auto host = own_host_name();
  auto& told = x.node.advertise;
  listening = {told.host.empty() ? announced_host(x, listening) : told.host,
               told.port == 0 ? listening.port : told.port};
  proto::NodeCard card;
  card.set_address(to_string(listening));
  card.set_manager(x.node.roles.manager);
  card.set_worker(x.node.roles.worker);
  if (x.node.roles.worker) {
    for (auto& label : label_list(x))
      card.add_labels(label);
    for (auto& label : rights_labels(security.commands))
      card.add_labels(label);
    for (auto& label : tool_labels())
      card.add_labels(label);
    card.set_slots(x.worker.slots);
    card.set_fleet(x.fleet());
  }
  if (security.keys)
    card.set_tls(x.node.insecure ? proto::TLS_OR_PLAIN : proto::ONLY_TLS);
  if (x.node.roles.gateway) {
    auto is_secure = security.keys || !x.http.certificate.empty();
    auto name = !x.tls.hosts.empty()     ? x.tls.hosts.front()
                : is_loopback(listening) ? host
                                         : listening.host;
    card.set_api_url(url_of(x.http.listen, name, is_secure));
    // A browser on this machine then needs no CA.
    if (auto& at = x.http.dashboard)
      card.set_dashboard_url(url_of(*at, name, is_secure && !is_loopback(*at)));
  }
  card.set_host(host);
  card.set_pid(static_cast<uint64_t>(::getpid()));
  card.set_memory_bytes(memory_room(control_groups()).limit);
  card.set_version(COPPICE_VERSION);
  return card;
}

rank_address rank_address_of(const node_config& x) {
  auto host = host_for_ranks(x);
  auto found = addresses_of(host);
  auto is_local = is_loopback({host, 0});
  return {host, interface_of(found), is_local,
          std::ranges::none_of(found, &endpoint::is_shareable),
          !is_local && !resolves_to(own_host_name(), host)};
}

} // namespace coppice
