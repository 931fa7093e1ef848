// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// Returns the user and host of this process, such as "anna@pc".
std::string user_at_host();

/// Returns where a client keeps its credential: $COPPICE_CREDENTIAL, or a file
/// in the user's folder for settings. Empty if the user has no such folder.
std::filesystem::path client_credential_file();

/// Returns that file if it exists, or if the user has named it; otherwise the
/// credential for the node of this machine, if there is one.
std::filesystem::path find_client_credential();

/// How a client finds a cluster, and how long it tries.
struct client_options {
  using ms = std::chrono::milliseconds;

  /// Node port of a manager.
  host_port address{"127.0.0.1", 7401};
  /// Other managers, tried in turn while *address* does not answer. Each of
  /// them knows the leader.
  std::vector<host_port> others;
  /// How long to try before the first answer. Below 5 s by default, so that a
  /// missing cluster is reported within 5 s.
  ms patience{4'000};
  /// How long to retry if the connection is lost after that: enough for a node
  /// to restart.
  ms persistence{60'000};
  /// How long to wait for an answer while the connection is up.
  ms answer{30'000};
  /// Who asks, for the list of events.
  std::string by = user_at_host();
  /// File with a credential for TLS; empty for none.
  std::filesystem::path credential{};

  /// What commands put into tasks that name no product.
  std::string product{};

  /// See `Request.task_token`.
  std::string task_token{};

  /// Replaces *persistence* in a `long_wait`: enough for a machine to reboot.
  /// Absent if the user has set the patience.
  std::optional<ms> wait_persistence = std::chrono::minutes{15};

  /// Whether to add the managers that the cluster announces to *others*.
  bool adds_managers = false;

  /// Whether the user has named the addresses.
  bool is_named = false;
};

/// Sends requests to a manager, and turns to another one if that finds no
/// leader. Owned and used by one thread.
///
/// Retries a request if the connection is lost, or if the node does not lead or
/// is overloaded, unless a repetition could do harm: see `is_repeatable`.
/// Sends no change that the managers would understand only in part.
/// Keeps the addresses in the profile beside its credential up to date.
class client {
public:
  // -- member types -----------------------------------------------------------

  /// A request that may still await its answer.
  class call;

  using call_ptr = std::shared_ptr<call>;

  /// Called whenever an attempt to get an answer fails and another one follows.
  using trouble_listener = std::function<void(const error&)>;

  /// While this exists, the client waits for a task, which goes on without the
  /// managers. It then retries for longer, also if a manager has fallen silent.
  class long_wait {
  public:
    explicit long_wait(client& x);
    long_wait(const long_wait&) = delete;
    long_wait& operator=(const long_wait&) = delete;
    ~long_wait();

  private:
    client& client_;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit client(client_options options);

  client(const client&) = delete;

  client& operator=(const client&) = delete;

  /// Disconnects.
  ~client();

  // -- modifiers --------------------------------------------------------------

  /// Connects unless already connected, so that `begin` sends requests at once.
  /// @returns `unreachable` or `protocol_violation`, like `ask`.
  result<> connect();

  /// Sends a request and waits for the answer. A long poll can be repeated at
  /// once, even if the manager does not hold it: see `pause_after`.
  /// @returns The answer, which may be a refusal; `unreachable` if nobody
  ///          answers, `protocol_violation` if the peer is no manager, or of
  ///          an unsupported release,
  ///          `deadline_exceeded` if the node is alive but did not answer.
  result<proto::Reply> ask(proto::Request request);

  /// Sends *request* if connected. Several requests may be pending.
  call_ptr begin(proto::Request request);

  /// Waits for the answer to *x*. Connects and sends it (again) if necessary.
  /// @returns The same as `ask`.
  result<proto::Reply> finish(const call_ptr& x);

  /// Replaces the listener.
  void on_trouble(trouble_listener f);

  // -- properties -------------------------------------------------------------

  const client_options& options() const noexcept;

  /// Returns the manager that requests go to at the moment.
  const host_port& current_manager() const noexcept;

private:
  struct impl;

  /// Returns the answer to *x* if the cluster's format does not allow it yet,
  /// or cannot be read.
  std::optional<result<proto::Reply>> check_format(const proto::Request& x);

  std::unique_ptr<impl> impl_;
};

/// Checks whether anybody listens at *address*.
/// @returns The numeric address, or `unreachable` with the reason.
result<std::string> probe(const host_port& address,
                          std::chrono::milliseconds timeout);

} // namespace coppice
