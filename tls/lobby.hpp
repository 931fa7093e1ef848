// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/dial.hpp"
#include "tls/keyring.hpp"

#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace coppice::tls {

/// Options for `lobby`. The callbacks run on the lobby's thread.
struct lobby_options {
  /// Null for a node without TLS, which admits only root and its own user.
  keyring_ptr keys;
  /// The listening TCP socket; non-blocking.
  unique_fd port;
  /// Listening Unix sockets; non-blocking. Tasks are given the name of the
  /// first.
  std::vector<unique_fd> local;
  /// Whether commands run as other users. Anybody may then connect to the first
  /// local socket, and has only the rights of a task token.
  bool has_task_users = false;
  /// Whether a node without TLS admits everybody.
  bool is_insecure = false;
  /// Tells a refused account how it can be invited; its name is appended.
  std::string advice;
  /// The version of this program, for the greeting.
  std::string version;
  /// Gets a connection that speaks BASP; without TLS if the keyring allows it.
  std::function<void(link)> on_node;
  std::function<void(link, const proto::Identity&)> on_client;
  /// Handles a join request, and returns the grant for the new credential.
  std::function<result<std::string>(const proto::JoinRequest&)> on_join;
  /// Time allowed for a new connection to authenticate.
  std::chrono::milliseconds patience{5'000};
  /// Maximum number of unauthenticated connections. At the limit, the oldest
  /// one from the address with the most connections is closed.
  size_t max_unauthenticated = 256;
};

/// Accepts connections on a node port, and passes on only the authenticated
/// ones. Runs on its own thread, so that unauthenticated peers delay no actor.
class lobby {
public:
  /// @returns `system_failure` if it gets no thread.
  static result<std::unique_ptr<lobby>> open(lobby_options x);

  /// Closes the sockets.
  ~lobby();

  lobby(const lobby&) = delete;

  lobby& operator=(const lobby&) = delete;

private:
  /// A connection that has not been authenticated yet.
  struct guest;

  explicit lobby(lobby_options x);

  void run();

  void accept_guests();

  void accept_local(int listener);

  void evict_guest_if_full();

  // Each of these returns whether the connection stays in the lobby.

  bool check_account(guest& x);

  bool serve(guest& x);

  bool detect_protocol(guest& x);

  bool refuse_stranger(guest& x, char first_byte) const;

  bool admit(guest& x);

  bool read_join(guest& x);

  proto::Greeting greeting_for(const result<>& admitted) const;

  lobby_options options_;
  /// Readable once the thread must end.
  unique_fd stop_;
  /// Connections that have not authenticated yet, oldest first.
  std::list<guest> guests_;
  std::thread thread_;
};

} // namespace coppice::tls
