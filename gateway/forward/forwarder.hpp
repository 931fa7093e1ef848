// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/companion.hpp"
#include "gateway/http/message.hpp"
#include "gateway/upstream/head_rules.hpp"
#include "gateway/upstream/route_table.hpp"
#include "runtime/service/local_services.hpp"
#include "storage/local/held_store.hpp"
#include "tls/keyring.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace coppice::forward {

/// Numbers of a forwarder since its start, for metrics.
struct forward_counts {
  /// Requests to services that exist.
  uint64_t requests = 0;
  /// Answers by the first digit of their status; [0] if the client was gone.
  std::array<uint64_t, 6> answered{};
  /// Requests that are held right now.
  uint64_t held_now = 0;
  uint64_t held_bytes = 0;
  uint64_t held = 0;
  /// Deliveries beyond the first of each request.
  uint64_t redelivered = 0;
  /// Refused because too much was held.
  uint64_t refused = 0;
  /// Deliveries that did not succeed.
  uint64_t failures = 0;
  /// Requests that are on disk right now.
  uint64_t on_disk_now = 0;
  /// Found on disk at the start, to be delivered.
  uint64_t restored = 0;
  /// Refused because the disk did not take them.
  uint64_t disk_refused = 0;
  /// On disk, but failed or were given up when their client was gone.
  uint64_t abandoned = 0;
};

/// What a forwarder did for one service since its start.
struct service_traffic {
  std::string name;
  /// Number of answered requests, and their total time from arrival to the last
  /// byte of the answer; for WebSockets and event streams, to its head.
  uint64_t answered = 0;
  std::chrono::duration<double> took{};
  /// Requests that are held right now.
  uint64_t held = 0;
  /// Answers by their status, refusals of the gateway included; 0 if the client
  /// was gone. Beyond `most_statuses`, new ones count under their first digit.
  std::map<unsigned, uint64_t> statuses{};
};

/// Number of different statuses that are counted apart for one service.
inline constexpr size_t most_statuses = 20;

/// Start options of a forwarder.
struct forwarder_options {
  using ms = std::chrono::milliseconds;

  /// Interval between checks for what took too long or may be tried again.
  ms tick{20};
  /// The same interval while there is nothing to do.
  ms slow_tick{500};
  /// How long a client waits before it is watched.
  ms watch_after{250};
  /// How long requests to unknown services wait to hear that they exist.
  ms until_known{5'000};
  /// How long held requests wait for their turn once the server stops: less
  /// than the server waits, so that all of them are answered.
  ms drain{4'000};
  /// Keeps requests on disk for services that want that. Without it, they are
  /// held in memory like all others.
  std::shared_ptr<held_store> store;
  /// What the store had at the start.
  held_rows found;
  /// What runs on the node of this forwarder, if anything: its processes are
  /// asked directly, and not through the listener of the node.
  std::shared_ptr<const local_services> local;
  /// For TLS to the listeners of nodes; null for none.
  tls::keyring_ptr keys;
  /// Whether listeners without TLS must pass `check_dialled_account`.
  bool checks_accounts = false;
  /// Whether clients reconnect when an event stream ends. If not, it is an
  /// answer like any other.
  bool clients_reconnect = true;
};

/// Name of the operation in metrics.
inline constexpr std::string_view forward_operation = "service";

/// Forwards requests to services. Holds those that cannot be delivered, and
/// delivers them later in order of arrival. Runs on the thread of a server.
class forwarder : public http::companion {
public:
  struct core;

  explicit forwarder(forwarder_options options = {});

  ~forwarder() override;

  // -- modifiers: any thread --------------------------------------------------

  /// Sets the routes to use from here on.
  void set_routes(route_table_ptr x);

  // -- modifiers: the thread of the server ------------------------------------

  /// Forwards a request whose target is below `/s/`.
  void serve(http::request x, http::exchange_ptr to);

  /// Forwards a request to *target*, whatever its own target is.
  void serve(service_target target, http::request x, http::exchange_ptr to);

  void begin(std::shared_ptr<boost::asio::io_context> io) override;

  void drain() override;

  void end() override;

  // -- properties: the thread of the server -----------------------------------

  /// Returns the routes in use; null if there are none yet. Valid until the
  /// caller returns to the server.
  const route_table* routes() const;

  forward_counts counts() const;

  /// Returns whether a request that is no stream has been open for half a
  /// second. Any thread.
  bool has_slow_requests() const;

  /// Returns the traffic of each service, ordered by name.
  std::vector<service_traffic> traffic() const;

private:
  std::shared_ptr<core> core_;
};

} // namespace coppice::forward
