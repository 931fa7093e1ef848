// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "proto/service.pb.h"
#include "proto/tls.pb.h"
#include "runtime/health/quarantine.hpp"
#include "runtime/health/regeneration/regeneration_planner.hpp"
#include "runtime/os/uid_range.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Address to listen on or connect to: `host:port`, or `[host]:port` for IPv6.
struct host_port {
  std::string host;
  uint16_t port = 0;

  friend bool operator==(const host_port&, const host_port&) = default;
};

/// Renders *x* as `parse_host_port` reads it.
/// @relates host_port
std::string to_string(const host_port& x);

/// Returns whether *x* can be reached from this machine only.
/// @relates host_port
bool is_loopback(const host_port& x);

/// Returns whether *x* stands for all addresses of the machine.
/// @relates host_port
bool is_wildcard(const host_port& x);

/// Lowest level that is logged.
enum class log_level : uint8_t { debug, info, warn, error };

/// @relates log_level
const char* to_string(log_level x) noexcept;

/// What a node does in the cluster.
struct node_roles {
  bool manager = true;
  bool worker = true;
  /// Whether it serves the HTTP API.
  bool gateway = false;

  friend bool operator==(const node_roles&, const node_roles&) = default;
};

/// @relates node_roles
std::string to_string(const node_roles& x);

/// Returns the number of processors that this process may use, at least 1.
uint32_t core_count() noexcept;

/// Start options of a node from file and command line, as checked by `load`.
///
/// Each section of the file is a member, and each option `a.b` its field `a.b`
/// (or `a.b_bytes`). The defaults are the initialisers below and nowhere else.
struct node_config {
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  struct node_section {
    /// Name, unique in the cluster: 1 to 64 of `A-Za-z0-9._-`; no default.
    std::string id;
    node_roles roles;
    /// Node port, where nodes and clients connect. Port 0 takes any free one.
    host_port listen{"127.0.0.1", 7401};
    /// How others reach it. No host: it is derived. Port 0: that of *listen*.
    host_port advertise{"", 0};
    /// Whether it accepts connections without TLS although it has a credential,
    /// or although other machines can reach *listen*.
    bool insecure = false;
    /// File with the invitation of a fleet; empty for none.
    std::filesystem::path join{};
  };

  struct http_section {
    /// Address at which a gateway serves HTTP. Port 0 takes any free one.
    host_port listen{"127.0.0.1", 7480};
    /// Address at which it serves the dashboard, if it can; `nullopt` for none.
    std::optional<host_port> dashboard{{"127.0.0.1", 7481}};
    /// Address at which it serves public services only; `nullopt` for none.
    std::optional<host_port> public_listen{};
    /// Maximum number of connections; more are turned away.
    uint32_t max_connections = 10'000;
    /// File that gets a line for each request; empty for none.
    std::filesystem::path access_log{};
    /// Files for HTTPS; empty for the node's credential, if it has one.
    std::filesystem::path certificate{};
    std::filesystem::path key{};
    /// Whether other machines may use plain HTTP although there is HTTPS.
    bool plain = false;
    /// Whether this machine needs no token while the cluster has none.
    bool anonymous = true;
    /// Address at which it redirects plain HTTP to HTTPS; `nullopt` for none.
    std::optional<host_port> redirect{};
    /// The folder from which that address serves ACME challenges; may be empty.
    std::filesystem::path webroot{};
  };

  struct tls_section {
    /// Folder of the node's credential; empty for the default of `tls_folder`.
    std::filesystem::path dir;
    /// How long the certificates last that this manager signs.
    ms validity{std::chrono::hours{365 * 24}};
    /// Names and addresses for HTTPS, besides those that the node knows.
    std::vector<std::string> hosts;
  };

  struct data_section {
    /// Folder for everything that survives a restart; no default.
    std::filesystem::path dir;
    /// Whether to create the folder if it is missing.
    bool create = true;
  };

  struct log_section {
    log_level level = log_level::info;
  };

  struct storage_section {
    /// Free disk space below which managers refuse new work.
    uint64_t reserve_bytes = uint64_t{1} << 30;
    /// Initial size of the LMDB maps; they grow by themselves.
    uint64_t map_size_bytes = uint64_t{1} << 30;
  };

  struct task_section {
    /// Maximum size of an encoded spec.
    uint64_t max_payload_bytes = uint64_t{1} << 20;
    /// Time between SIGTERM and SIGKILL for a command that is cancelled.
    ms term_grace{10'000};
  };

  struct history_section {
    /// How long a task and its attempts are kept after its end.
    ms keep{std::chrono::hours{7 * 24}};
    /// How long firings of triggers are remembered, so that none starts twice.
    ms firings{std::chrono::hours{400 * 24}};
  };

  struct files_section {
    /// Absent: the managers keep the files. Has only name and prefix, or
    /// folder.
    std::optional<proto::Bucket> store;
    std::string endpoint;
    std::string region = "us-east-1";
    std::filesystem::path keys;
    /// Absent: "auto".
    std::optional<uint64_t> max_size_bytes;
    std::optional<ms> grace;
    std::optional<uint64_t> max_total_bytes;
    std::optional<uint64_t> cache_bytes;
    bool clean_restored = false;
  };

  struct dedupe_section {
    /// Minimum time to keep an idempotency key, and the task that it names,
    /// after the end of that task.
    ms window{std::chrono::hours{24}};
  };

  struct lease_section {
    /// How long a worker may be silent before its attempts are given up.
    ms duration{10'000};
    /// The longest that a command of a silent worker is waited for.
    ms patience{1'800'000};
  };

  struct keepalive_section {
    /// Interval at which a worker renews its leases and reports progress.
    ms interval{1'000};
    /// Silence after which a node is down.
    ms limit{3'000};
  };

  struct quarantine_section {
    /// Different tasks that must fail in a row; 0 disables quarantine.
    size_t failures = quarantine_limits{}.failures;
    /// See `quarantine_limits`.
    ms fast = quarantine_limits{}.fast;
    /// Length of the first quarantine; each failed trial doubles it.
    ms backoff = quarantine_limits{}.backoff_min;
  };

  struct regeneration_section {
    /// Whether worn nodes and services are regenerated without being asked.
    bool automatic = true;
    /// Maximum number of nodes regenerated at once.
    size_t max_parallel = regeneration_policy{}.max_parallel;
    /// Percentage of the workers that must stay.
    uint32_t capacity_floor = 50;
    /// Pause before the same target is regenerated again, except on request.
    ms cooldown = regeneration_policy{}.cooldown;
    /// Maximum age of a node; 0 means no limit.
    ms every = regeneration_policy{}.every;
    /// Hours without regenerations, except at a limit or on request.
    std::optional<daily_hours> quiet{};
    /// Time for tasks to move; the rest are stopped, and tried again.
    ms drain{60'000};
  };

  struct ageing_section {
    /// Time after a start in which measurements are ignored.
    ms warm_up{600'000};
    /// Shortest span in which growth is looked for.
    ms resolution{60'000};
    /// Memory that a node may use; 0 means that of the machine.
    uint64_t memory_limit = 0;
    /// Latency at which a process is useless; 0 if latency is no sign of wear.
    ms latency_limit{2'000};
  };

  struct raft_section {
    /// How long a manager waits for its leader before it stands for election.
    ms election_timeout{500};
    /// Interval between the heartbeats of a leader.
    ms heartbeat{50};
    /// Number of entries that stay in the log for managers that are behind.
    uint32_t trailing_entries = 4'096;
  };

  /// Name and address of a manager.
  struct manager_address {
    std::string node;
    host_port address;

    friend bool operator==(const manager_address&, const manager_address&)
      = default;
  };

  struct cluster_section {
    /// Name of the cluster: 1 to 64 of `A-Za-z0-9._-`.
    std::string name = "coppice";
    /// Managers that found the cluster together, including this one. Empty if
    /// this one founds it alone.
    std::vector<manager_address> managers;
    /// Whether *managers* and `worker.managers` are those in `managers_file`.
    bool has_saved_managers = false;
    /// Number of shards for the tasks; it can be raised, never lowered.
    uint32_t shards = 1;
    /// How long all managers must run a newer version before the cluster uses
    /// its new features.
    ms upgrade_after{std::chrono::hours{1}};
  };

  struct worker_section {
    /// Managers to join; empty for the manager in this process.
    std::vector<host_port> managers;
    /// Number of attempts that can run at the same time.
    uint32_t slots = core_count();
    /// Memory that attempts may book; absent for most of what the machine has.
    std::optional<uint64_t> ram_bytes;
    /// Names of the GPUs that attempts may book; absent for all that are found.
    std::optional<std::vector<std::string>> gpus{std::in_place};
    /// Labels that the rules in a task's spec (`gpu=yes`) are matched against.
    std::map<std::string, std::string> labels;
    /// How long output is kept, from the end of its attempt.
    ms logs_keep{std::chrono::hours{7 * 24}};
    /// Maximum size of the output kept of attempts that have ended.
    uint64_t logs_max_bytes = uint64_t{1} << 30;
    /// See `folder_bounds`.
    ms folders_keep{std::chrono::hours{7 * 24}};
    uint64_t folders_max_bytes = uint64_t{10} << 30;
    /// See `environment_shelf`.
    ms environments_keep{std::chrono::hours{7 * 24}};
    /// Absent: it depends on the size of the disk.
    std::optional<uint64_t> environments_max_bytes;
    /// Maximum size of the output kept of one attempt or service.
    uint64_t output_max_bytes = uint64_t{1} << 30;
    /// Address to which gateways send requests for services on this node. The
    /// host defaults to that of `node.listen`; port 0 takes any free one.
    host_port service_listen{"", 0};
    /// Folder with a file for each secret; empty for none.
    std::filesystem::path secrets;
    /// Account that runs the commands; empty for that of the node.
    std::string user;
    /// Commands run under the accounts that admins have set for their owners.
    bool run_as_owner = false;
    /// Far above those of systemd and of user namespaces.
    uid_range member_uids{1'900'000'000, 1'900'065'535};
    /// For each member; 0 means a quarter of the machine's process ids.
    uint32_t member_processes = 0;
    /// Patterns of variable names; see `command_rights::passed_variables`.
    std::vector<std::string> pass_env;
    /// See `leave_limits`.
    ms idle_exit{0};
    ms lifetime{0};
  };

  struct net_section {
    /// Interval between heartbeats from each end of a connection.
    ms heartbeat{500};
    /// Silence after which a connection is given up.
    ms timeout{3'000};
  };

  struct keeper_section {
    /// Uptime after which a node has started well, which resets the back-off.
    ms min_uptime{5'000};
    /// Pause after the first crash; each further one doubles it.
    ms backoff_min{100};
    /// Maximum pause after a crash.
    ms backoff_max{30'000};
    /// Maximum number of crashes within *period*; at more, the keeper gives up.
    uint32_t max_restarts = 20;
    ms period{600'000};
    /// Time between SIGTERM and SIGKILL for a node that is stopped.
    ms stop_timeout{30'000};
  };

  // -- member functions -------------------------------------------------------

  /// Names the option *key* and where it was set, for error messages:
  /// `config/single.conf:12: node.listen`, `--node.listen`, or `node.listen
  /// (default)`.
  std::string where(std::string_view key) const;

  /// Returns how long a task is kept after its end: as long as its history or
  /// its idempotency key is needed.
  ms ended_kept() const;

  /// Returns `tls.dir`, or else `data.dir` with ".tls" appended: a credential
  /// must outlast the data, which users remove or restore.
  std::filesystem::path tls_folder() const;

  /// Returns where a node with TLS saves the managers that the cluster names.
  std::filesystem::path managers_file() const {
    return tls_folder() / "managers";
  }

  /// Returns where attempts have their folders if there is a `worker.user`, who
  /// may not enter the data folder: `data.dir` with ".work" appended.
  std::filesystem::path work_folder() const;

  /// Returns the folder for what commands must be able to reach.
  std::filesystem::path shared_folder() const {
    return worker.user.empty() ? data.dir : work_folder();
  }

  /// Returns the folder that has the attempts of each shard.
  std::filesystem::path attempts_folder() const {
    return worker.user.empty() ? data.dir / "work" : work_folder();
  }

  /// Returns the name of its fleet; empty if it has none.
  const std::string& fleet() const {
    return invitation.holder().name();
  }

  /// Returns `worker.service_listen` with a host.
  host_port service_address() const;

  /// Returns whether gateways on the machines of its managers cannot reach the
  /// services of this node.
  bool serves_own_machine_only() const;

  // -- member variables -------------------------------------------------------

  node_section node;
  http_section http;
  tls_section tls;
  data_section data;
  log_section log;
  storage_section storage;
  task_section task;
  history_section history;
  files_section files;
  dedupe_section dedupe;
  lease_section lease;
  keepalive_section keepalive;
  quarantine_section quarantine;
  regeneration_section regeneration;
  ageing_section ageing;
  raft_section raft;
  cluster_section cluster;
  worker_section worker;
  net_section net;
  keeper_section keeper;

  /// The contents of `node.join`.
  proto::Invitation invitation;
  /// Services from the sections `[service.NAME]`. A manager creates missing
  /// ones when it begins to lead, and changes none.
  std::vector<proto::ServiceSpec> services;

  /// Warnings about likely mistakes in the file, a line each.
  std::vector<std::string> doubts;

  /// Places of the options that were set, as returned by `where`.
  std::map<std::string, std::string, std::less<>> origins;
};

} // namespace coppice
