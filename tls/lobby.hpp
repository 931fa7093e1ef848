// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/dial.hpp"
#include "tls/keyring.hpp"

#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace coppice::tls {

/// The functions are called on the thread of the lobby.
struct lobby_options {
  keyring_ptr keys;
  /// Sockets that listen and do not block.
  unique_fd port;
  /// The first is the one whose name tasks get.
  std::vector<unique_fd> local;
  /// `worker.user`.
  std::optional<uid_t> task_user;
  /// Gets a connection that speaks BASP; without TLS if the keyring allows it.
  std::function<void(link)> on_node;
  std::function<void(link, const proto::Identity&)> on_client;
  /// Returns a grant.
  std::function<result<std::string>(const proto::JoinRequest&)> on_join;
  /// Time for a stranger to prove who it is.
  std::chrono::milliseconds patience{5'000};
  /// Maximum number of strangers. The address that has most loses its oldest.
  size_t most_guests = 256;
};

/// The node port with TLS: accepts connections, and hands on only those that
/// are admitted. Has a thread of its own, so strangers delay no actor.
class lobby {
public:
  /// @returns `system_failure` if it gets no thread.
  static result<std::unique_ptr<lobby>> open(lobby_options x);

  /// Closes the sockets.
  ~lobby();

  lobby(const lobby&) = delete;

  lobby& operator=(const lobby&) = delete;

private:
  struct guest;

  explicit lobby(lobby_options x);

  void run();

  void accept_guests();

  void accept_local(int listener);

  void make_room();

  // Each of these returns whether the guest stays.

  bool serve(guest& x);

  bool listen_to(guest& x);

  bool admit(guest& x);

  bool read_join(guest& x);

  proto::Greeting greeting_for(const result<>& admitted) const;

  lobby_options options_;
  /// Readable once the thread must end.
  unique_fd stop_;
  /// The oldest first.
  std::list<guest> guests_;
  std::thread thread_;
};

} // namespace coppice::tls
