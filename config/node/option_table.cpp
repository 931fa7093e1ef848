// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/option_table.hpp"

#include "config/node/file_options.hpp"
#include "config/node/option_kinds.hpp"
#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

namespace {

using namespace option_kinds;
using namespace std::chrono_literals;

constexpr uint64_t KiB = uint64_t{1} << 10;
constexpr uint64_t MiB = uint64_t{1} << 20;
constexpr uint64_t TiB = uint64_t{1} << 40;

void add_node(std::vector<option>& xs) {
  xs.push_back(make(
    {"node.id", "Name of the node, unique in the cluster."}, "NAME",
    "1 to 64 characters of A-Z a-z 0-9 . _ -",
    [](auto& x) -> auto& { return x.node.id; }, parse_name,
    [](const std::string& x) { return x; }));
  xs.push_back(make(
    {"node.roles",
     "Roles of the node, separated by commas: manager, worker and gateway."},
    "LIST", "", [](auto& x) -> auto& { return x.node.roles; }, parse_roles,
    [](const node_roles& x) { return to_string(x); }));
  xs.push_back(make(
    {"node.listen",
     "Address for other nodes and clients. Port 0 picks a free one."},
    "HOST:PORT", "", [](auto& x) -> auto& { return x.node.listen; },
    parse_host_port, [](const host_port& x) { return to_string(x); }));
  xs.push_back(make(
    {"node.advertise",
     "Address at which others reach this node, if that is not the one it "
     "listens on, as behind NAT. The port may be left out."},
    "HOST:PORT", "", [](auto& x) -> auto& { return x.node.advertise; },
    parse_advertised,
    [](const host_port& x) { return x.host.empty() ? "" : to_string(x); }));
  xs.push_back(yes_or_no(
    {"node.insecure",
     "Trusts everyone who connects without TLS. A node without a credential "
     "needs it for a node.listen that other machines can reach; one with a "
     "credential, while its cluster switches to TLS."},
    [](auto& x) -> auto& { return x.node.insecure; }));
  xs.back().is_switch = true;
  xs.push_back(file_or_none(
    {"node.join",
     "File from 'coppice tls invite fleet'. The node is then a worker of that "
     "fleet, and needs no other option. It has a folder of its own in "
     "data.dir, or else in $TMPDIR or /var/tmp, until it stops."},
    [](auto& x) -> auto& { return x.node.join; }));
  xs.push_back(make(
    {"http.listen",
     "Address of a gateway's HTTP API. Other machines are served once there "
     "are tokens ('coppice token'). It speaks HTTPS if the node has a "
     "credential or http.certificate. Port 0 picks a free one."},
    "HOST:PORT", "", [](auto& x) -> auto& { return x.http.listen; },
    parse_host_port, [](const host_port& x) { return to_string(x); }));
  xs.push_back(make(
    {"http.dashboard",
     "Address of a gateway's dashboard, and of its HTTP API without services; "
     "or none. Access is as for http.listen. If the port is taken, the node "
     "starts anyway."},
    "HOST:PORT|none", "", [](auto& x) -> auto& { return x.http.dashboard; },
    parse_port_or_none, show_port_or_none));
  xs.push_back(make(
    {"http.public",
     "Address at which a gateway serves services with access = public, and "
     "nothing else: no API, no metrics, no dashboard; or none. It may be one "
     "that other machines can reach."},
    "HOST:PORT|none", "", [](auto& x) -> auto& { return x.http.public_listen; },
    parse_port_or_none, show_port_or_none));
  xs.push_back(count(
    {"http.max_connections", "Maximum number of client connections to a "
                             "gateway; http.public may have as many again. "
                             "Each takes an open file, and a second one while "
                             "it uses a service."},
    {1, 1'000'000}, [](auto& x) -> auto& { return x.http.max_connections; }));
  xs.push_back(file_or_none(
    {"http.access_log",
     "File to which a gateway appends a line of JSON for each request; or "
     "none. Its folder must exist. It may be rotated at any time."},
    [](auto& x) -> auto& { return x.http.access_log; }));
}

void add_tls(std::vector<option>& xs) {
  xs.push_back(file_or_none(
    {"http.certificate",
     "PEM file with a gateway's certificate for HTTPS and those of its "
     "issuers, instead of the node's credential. For several sites, it may "
     "have several with their keys, or be a folder of such files. It is read "
     "again when it changes."},
    [](auto& x) -> auto& { return x.http.certificate; }));
  xs.push_back(file_or_none(
    {"http.key", "PEM file with the private key of http.certificate, unless "
                 "that has the key, too."},
    [](auto& x) -> auto& { return x.http.key; }));
  xs.push_back(yes_or_no(
    {"http.plain",
     "Whether a gateway with HTTPS also serves plain HTTP to other machines, "
     "such as a proxy. It always does to its own, and with node.insecure."},
    [](auto& x) -> auto& { return x.http.plain; }));
  xs.push_back(make(
    {"http.redirect",
     "Address at which a gateway redirects plain HTTP to HTTPS at the port of "
     "http.public, or else of http.listen; or none."},
    "HOST:PORT|none", "", [](auto& x) -> auto& { return x.http.redirect; },
    parse_port_or_none, show_port_or_none));
  xs.push_back(folder_option(
    {"http.webroot",
     "Folder from which http.redirect serves /.well-known/acme-challenge, for "
     "'certbot --webroot -w FOLDER'."},
    [](auto& x) -> auto& { return x.http.webroot; }));
  xs.push_back(folder_option(
    {"tls.dir", "Folder for the node's credential; with one, it uses TLS. By "
                "default, data.dir with '.tls' appended."},
    [](auto& x) -> auto& { return x.tls.dir; }));
  xs.push_back(duration(
    {"tls.validity", "How long the credentials last that a manager signs. "
                     "Holders renew theirs after a third of that."},
    {10s, 24h * 3650}, [](auto& x) -> auto& { return x.tls.validity; }));
  xs.push_back(make(
    {"tls.hosts",
     "Names and addresses by which a gateway is reached with HTTPS, separated "
     "by commas. Its id, its host name and the addresses it listens on are "
     "known already."},
    "LIST", "", [](auto& x) -> auto& { return x.tls.hosts; }, parse_hosts,
    [](const std::vector<std::string>& hosts) {
      std::string out;
      for (auto& host : hosts)
        out += (out.empty() ? "" : ", ") + host;
      return out;
    }));
}

void add_data(std::vector<option>& xs) {
  xs.push_back(folder_option(
    {"data.dir", "Folder for this node's data, created if missing. A relative "
                 "path starts at the current folder."},
    [](auto& x) -> auto& { return x.data.dir; }));
  xs.push_back(yes_or_no(
    {"data.create", "Whether to create data.dir if it is missing. With 'no', a "
                    "node whose disk is not mounted does not start empty."},
    [](auto& x) -> auto& { return x.data.create; }));
  xs.push_back(make(
    {"log.level", "Lowest level that is logged: debug, info, warn or error."},
    "LEVEL", "", [](auto& x) -> auto& { return x.log.level; }, parse_log_level,
    [](log_level x) { return std::string{to_string(x)}; }));
  xs.push_back(size(
    {"storage.reserve",
     "Free disk space below which a manager refuses new work, and a worker "
     "holds up tasks whose inputs do not fit."},
    {0, TiB}, [](auto& x) -> auto& { return x.storage.reserve_bytes; }));
  xs.push_back(size(
    {"storage.map_size",
     "Initial address space of each database, which grows by itself."},
    {MiB, TiB}, [](auto& x) -> auto& { return x.storage.map_size_bytes; }));
}

void add_task(std::vector<option>& xs) {
  xs.push_back(size(
    {"task.max_payload", "Maximum size of a task spec."}, {KiB, 16 * MiB},
    [](auto& x) -> auto& { return x.task.max_payload_bytes; }));
  xs.push_back(duration(
    {"task.term_grace",
     "Time between SIGTERM and SIGKILL for a cancelled command."},
    {0ms, 1h}, [](auto& x) -> auto& { return x.task.term_grace; }));
  xs.push_back(duration(
    {"history.keep", "How long a task and its attempts are kept after its end, "
                     "but at least for dedupe.window."},
    {1s, 24h * 3650}, [](auto& x) -> auto& { return x.history.keep; }));
  xs.push_back(duration(
    {"history.firings", "How long the firings of triggers are remembered, so "
                        "that none happens twice."},
    {24h, 24h * 3650}, [](auto& x) -> auto& { return x.history.firings; }));
  xs.push_back(duration(
    {"dedupe.window",
     "Minimum time for which an idempotency key and its task "
     "are kept after the end of the task. Also for keys of events."},
    {1s, 24h * 3650}, [](auto& x) -> auto& { return x.dedupe.window; }));
  xs.push_back(duration(
    {"lease.duration", "Silence after which a worker loses its attempts. "
                       "Commands may get longer."},
    {100ms, 1h}, [](auto& x) -> auto& { return x.lease.duration; }));
  xs.push_back(duration(
    {"lease.patience",
     "The longest wait for the command of a silent worker, however much work "
     "is at stake. 0s: no longer than lease.duration."},
    {0s, 24h * 7}, [](auto& x) -> auto& { return x.lease.patience; }));
  xs.push_back(duration(
    {"keepalive.interval", "How often a worker renews its leases and reports "
                           "progress. At most half of lease.duration."},
    {10ms, 10min}, [](auto& x) -> auto& { return x.keepalive.interval; }));
  xs.push_back(duration(
    {"keepalive.limit",
     "Silence after which a node is down. Nodes send five keep-alives in this "
     "time. Only the managers' setting counts."},
    {300ms, 1h}, [](auto& x) -> auto& { return x.keepalive.limit; }));
}

void add_quarantine(std::vector<option>& xs) {
  xs.push_back(count(
    {"quarantine.failures",
     "A worker on which this many different tasks in a row fail fast is "
     "quarantined: it gets only a trial now and then. 0 means never."},
    {0, 1'000}, [](auto& x) -> auto& { return x.quarantine.failures; }));
  xs.push_back(duration(
    {"quarantine.fast", "A failure counts as fast up to this long after the "
                        "worker got the attempt."},
    {1ms, 1h}, [](auto& x) -> auto& { return x.quarantine.fast; }));
  xs.push_back(duration(
    {"quarantine.backoff",
     "Quarantine before the first trial. Each trial that fails fast doubles "
     "it, up to 30 min, or this value if it is longer."},
    {1ms, 24h}, [](auto& x) -> auto& { return x.quarantine.backoff; }));
}

void add_regeneration(std::vector<option>& xs) {
  xs.push_back(yes_or_no(
    {"regeneration.automatic",
     "Whether to regenerate worn nodes and services without being asked. In "
     "this section, only the managers' settings count."},
    [](auto& x) -> auto& { return x.regeneration.automatic; }));
  xs.push_back(count(
    {"regeneration.max_parallel",
     "Maximum number of nodes regenerated at once."},
    {1, 1'000}, [](auto& x) -> auto& { return x.regeneration.max_parallel; }));
  xs.push_back(count(
    {"regeneration.capacity_floor",
     "Percentage of all workers that must be healthy without the one to "
     "regenerate. Does not apply to a single worker, or on request."},
    {0, 100}, [](auto& x) -> auto& { return x.regeneration.capacity_floor; }));
  xs.push_back(duration(
    {"regeneration.cooldown",
     "Minimum time before the same target is regenerated again, except on "
     "request. It doubles after each one that did not help."},
    {0ms, 24h * 365},
    [](auto& x) -> auto& { return x.regeneration.cooldown; }));
  xs.push_back(duration(
    {"regeneration.every",
     "Age by which regeneration.automatic regenerates a node, worn or not. "
     "Each node has its own, at least three quarters of this, so that they "
     "take turns. 0 means never."},
    {0ms, 24h * 365}, [](auto& x) -> auto& { return x.regeneration.every; }));
  xs.push_back(make(
    {"regeneration.quiet",
     "Hours in UTC without regenerations, except at a limit or on request: "
     "08:00-18:00, or 22:00-06:00 over midnight; or never."},
    "HH:MM-HH:MM", "", [](auto& x) -> auto& { return x.regeneration.quiet; },
    parse_daily_hours, show_daily_hours));
  xs.push_back(duration(
    {"regeneration.drain",
     "Time for the tasks of a node to move at a checkpoint, or to end, before "
     "it is regenerated. The rest are stopped and retried."},
    {0ms, 24h * 30}, [](auto& x) -> auto& { return x.regeneration.drain; }));
}

void add_ageing(std::vector<option>& xs) {
  xs.push_back(duration(
    {"ageing.warm_up", "Growth in this time after the start of a process is "
                       "ignored, because caches fill first."},
    {1s, 24h * 30}, [](auto& x) -> auto& { return x.ageing.warm_up; }));
  xs.push_back(duration(
    {"ageing.resolution",
     "Growth is measured by the lowest values in spans of this length and "
     "longer. Finding it takes at least 18 spans, or 10 once more than half of "
     "the room is taken."},
    {100ms, 1h}, [](auto& x) -> auto& { return x.ageing.resolution; }));
  xs.push_back(size(
    {"ageing.memory_limit",
     "Memory that the node may use. It is regenerated when it reaches this, or "
     "grows towards it. 0 means the memory of the machine, or of its control "
     "group. Service processes have their own limit."},
    {0, TiB}, [](auto& x) -> auto& { return x.ageing.memory_limit; }));
  xs.push_back(duration(
    {"ageing.latency_limit",
     "A service process is regenerated when its latency without load keeps "
     "growing and will reach this, or 16 times the initial latency if that is "
     "more. 0 ignores latency."},
    {0ms, 24h}, [](auto& x) -> auto& { return x.ageing.latency_limit; }));
}

void add_raft(std::vector<option>& xs) {
  xs.push_back(duration(
    {"raft.election_timeout",
     "How long a manager waits for its leader before it stands for election."},
    {20ms, 1min}, [](auto& x) -> auto& { return x.raft.election_timeout; }));
  xs.push_back(duration(
    {"raft.heartbeat", "Interval between the heartbeats of a leader. At most "
                       "half of raft.election_timeout."},
    {5ms, 10s}, [](auto& x) -> auto& { return x.raft.heartbeat; }));
  xs.push_back(count(
    {"raft.trailing_entries",
     "Number of log entries kept for managers that are behind, up to 64 MiB. "
     "One that lacks more gets all of the leader's tables."},
    {1, 1'000'000}, [](auto& x) -> auto& { return x.raft.trailing_entries; }));
}

void add_cluster(std::vector<option>& xs) {
  xs.push_back(make(
    {"cluster.name", "Name of the cluster, the same on all its nodes. Nodes of "
                     "other clusters are refused."},
    "NAME", "1 to 64 characters of A-Z a-z 0-9 . _ -",
    [](auto& x) -> auto& { return x.cluster.name; }, parse_name,
    [](const std::string& x) { return x; }));
  xs.push_back(make(
    {"cluster.managers",
     "All managers that found the cluster together, including this one: "
     "NAME=HOST:PORT, separated by commas, the same list on each. By default, "
     "this is the only manager."},
    "LIST", "", [](auto& x) -> auto& { return x.cluster.managers; },
    parse_managers, show_managers));
  xs.push_back(count(
    {"cluster.shards",
     "Number of shards for the tasks, each with its own log and leader. The "
     "same on all managers. A higher number takes effect when the managers "
     "restart, a lower one has no effect."},
    {1, 64}, [](auto& x) -> auto& { return x.cluster.shards; }));
  xs.push_back(duration(
    {"cluster.upgrade_after",
     "How long all managers must run a newer version before the cluster uses "
     "its new features. Until then, you can go back."},
    {0ms, 24h * 3650},
    [](auto& x) -> auto& { return x.cluster.upgrade_after; }));
}

void add_worker(std::vector<option>& xs) {
  xs.push_back(make(
    {"worker.managers", "Addresses of managers to join, separated by commas. "
                        "By default, a manager joins itself."},
    "LIST", "", [](auto& x) -> auto& { return x.worker.managers; },
    parse_host_ports, show_host_ports));
  xs.push_back(count(
    {"worker.slots", "Maximum number of attempts at a time. By default, the "
                     "number of processors that the node may use."},
    {1, 4096}, [](auto& x) -> auto& { return x.worker.slots; }));
  xs.push_back(make(
    {"worker.ram",
     "Memory that tasks can book with --ram. 'auto' is what the machine or its "
     "control group has, less a tenth, but at most 4 GiB less."},
    "SIZE|auto", "", [](auto& x) -> auto& { return x.worker.ram_bytes; },
    [](std::string_view x) -> result<std::optional<uint64_t>> {
      if (x == "auto")
        return std::optional<uint64_t>{};
      auto bytes = parse_size(x, {0, 1'024 * TiB});
      if (!bytes)
        return bytes.error();
      return std::optional{bytes.value()};
    },
    [](const std::optional<uint64_t>& x) {
      return x ? show_size(*x) : "auto";
    }));
  xs.push_back(make(
    {"worker.gpus",
     "GPUs that tasks can book with --gpus: their indexes or UUIDs, separated "
     "by commas, or 'auto' for all. Other tasks then see none."},
    "LIST|auto|none", "", [](auto& x) -> auto& { return x.worker.gpus; },
    parse_devices, show_devices));
  xs.push_back(make(
    {"worker.labels",
     "Labels that tasks can require, as key=value, separated by commas."},
    "LIST", "", [](auto& x) -> auto& { return x.worker.labels; }, parse_labels,
    show_labels));
  xs.push_back(duration(
    {"worker.idle_exit",
     "The node stops after this long without tasks, services, or outputs that "
     "only it has. 0s means never."},
    {0s, 24h * 365}, [](auto& x) -> auto& { return x.worker.idle_exit; }));
  xs.push_back(duration(
    {"worker.lifetime", "The node has moved its tasks and stopped by this time "
                        "after its start. 0s means never."},
    {0s, 24h * 365}, [](auto& x) -> auto& { return x.worker.lifetime; }));
  xs.push_back(duration(
    {"worker.logs_keep",
     "How long the output of an attempt is kept after its end."},
    {1s, 24h * 3650}, [](auto& x) -> auto& { return x.worker.logs_keep; }));
  xs.push_back(size(
    {"worker.logs_max", "Maximum size of the output of all ended attempts. The "
                        "oldest is removed first, the latest never."},
    {0, TiB}, [](auto& x) -> auto& { return x.worker.logs_max_bytes; }));
  xs.push_back(duration(
    {"worker.folders_keep",
     "How long the folder of an attempt that did not succeed is kept."},
    {1s, 24h * 3650}, [](auto& x) -> auto& { return x.worker.folders_keep; }));
  xs.push_back(size(
    {"worker.folders_max",
     "Maximum size of these folders and those of successes, except for the "
     "latest failure and those with outputs that are not stored. 0B keeps only "
     "those with such outputs."},
    {0, 1024 * TiB},
    [](auto& x) -> auto& { return x.worker.folders_max_bytes; }));
  xs.push_back(duration(
    {"worker.environments_keep",
     "How long a setup or an image is kept after its last use."},
    {1s, 24h * 3650},
    [](auto& x) -> auto& { return x.worker.environments_keep; }));
  xs.push_back(size(
    {"worker.environments_max",
     "Size of all of them above which unused ones are removed."},
    {0, 1024 * TiB},
    [](auto& x) -> auto& { return x.worker.environments_max_bytes; }));
  xs.push_back(size(
    {"worker.output_max", "How much output is kept of one running attempt or "
                          "service; beyond that, its beginning and end. 16 MiB "
                          "if less than storage.reserve is free on the disk."},
    {MiB, TiB}, [](auto& x) -> auto& { return x.worker.output_max_bytes; }));
  xs.push_back(folder_option(
    {"worker.secrets", "Folder with a file for each secret that tasks and "
                       "services may ask for. By default there are none."},
    [](auto& x) -> auto& { return x.worker.secrets; }));
  xs.push_back(make(
    {"worker.user",
     "User who runs the commands of tasks and services; the node "
     "must run as root. By default, that of the node."},
    "NAME", "", [](auto& x) -> auto& { return x.worker.user; }, parse_name,
    [](const std::string& x) { return x; }));
  xs.push_back(yes_or_no(
    {"worker.run_as_owner",
     "Whether commands run under the Unix account that an admin has set for "
     "their owner. It needs worker.user, who runs the others."},
    [](auto& x) -> auto& { return x.worker.run_as_owner; }));
  xs.push_back(make(
    {"worker.member_uids",
     "Uids for the commands of members who run under no account, one for each "
     "member. No account of the machine may have one of them."},
    "FIRST-LAST", "", [](auto& x) -> auto& { return x.worker.member_uids; },
    parse_uid_range,
    [](const uid_range& x) {
      return std::to_string(x.first) + '-' + std::to_string(x.last);
    }));
  xs.push_back(make(
    {"worker.service_listen",
     "Address to which gateways send requests for services on this node. Port "
     "0 picks a free one. By default, the host of node.listen and any port."},
    "HOST:PORT", "", [](auto& x) -> auto& { return x.worker.service_listen; },
    parse_host_port,
    [](const host_port& x) {
      return x.host.empty() ? std::string{} : to_string(x);
    }));
}

void add_net(std::vector<option>& xs) {
  xs.push_back(duration(
    {"net.heartbeat", "Interval between heartbeats from each end of a "
                      "connection. At most half of net.timeout."},
    {50ms, 1min}, [](auto& x) -> auto& { return x.net.heartbeat; }));
  xs.push_back(duration(
    {"net.timeout", "Silence after which a connection is closed."},
    {100ms, 10min}, [](auto& x) -> auto& { return x.net.timeout; }));
}

void add_keeper(std::vector<option>& xs) {
  xs.push_back(duration(
    {"keeper.min_uptime",
     "Uptime after which a start counts as successful: pauses between restarts "
     "begin at keeper.backoff_min again. Planned restarts are at least this "
     "far apart, or keeper.backoff_max if that is less."},
    {0ms, 1h}, [](auto& x) -> auto& { return x.keeper.min_uptime; }));
  xs.push_back(duration(
    {"keeper.backoff_min", "Pause before the restart after a first crash. Each "
                           "further crash doubles it."},
    {1ms, 1h}, [](auto& x) -> auto& { return x.keeper.backoff_min; }));
  xs.push_back(duration(
    {"keeper.backoff_max", "Maximum pause before a restart."}, {1ms, 1h},
    [](auto& x) -> auto& { return x.keeper.backoff_max; }));
  xs.push_back(count(
    {"keeper.max_restarts",
     "The keeper gives up after more crashes than this within keeper.period."},
    {0, 100'000}, [](auto& x) -> auto& { return x.keeper.max_restarts; }));
  xs.push_back(duration(
    {"keeper.period", "How long a crash counts for keeper.max_restarts."},
    {100ms, 168h}, [](auto& x) -> auto& { return x.keeper.period; }));
  xs.push_back(duration(
    {"keeper.stop_timeout",
     "Time between SIGTERM and SIGKILL for a node that is stopped."},
    {10ms, 1h}, [](auto& x) -> auto& { return x.keeper.stop_timeout; }));
}

} // namespace

std::string option::fallback() const {
  return show(node_config{});
}

std::string option::text() const {
  std::string result = brief;
  if (!allowed.empty())
    result += " Range: " + allowed + ".";
  if (auto value = fallback(); !value.empty())
    result += " Default: " + value + ".";
  return result;
}

const std::vector<option>& option_table() {
  static const auto table = [] {
    std::vector<option> xs;
    for (auto add : {add_node, add_tls, add_data, add_task, add_files,
                     add_quarantine, add_regeneration, add_ageing, add_raft,
                     add_cluster, add_worker, add_net, add_keeper})
      add(xs);
    return xs;
  }();
  return table;
}

const option* find_option(std::string_view key) {
  for (auto& x : option_table()) {
    if (key == x.key)
      return &x;
  }
  return nullptr;
}

std::string nearest_key(std::string_view key) {
  // Far-fetched guesses help nobody.
  constexpr size_t longest_key = 128;
  auto best = std::max<size_t>(2, key.size() / 3) + 1;
  std::string result;
  if (key.size() > longest_key)
    return result;
  for (auto& x : option_table()) {
    // The right name in the wrong section, or without any, is the most common
    // slip.
    auto name = std::string_view{x.key};
    auto is_suffix = key.ends_with(name.substr(name.find('.')))
                     || key == name.substr(name.find('.') + 1);
    auto d = is_suffix ? size_t{1} : edit_distance(key, x.key);
    if (d < best) {
      best = d;
      result = x.key;
    }
  }
  return result;
}

} // namespace coppice
