// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"
#include "apps/client/client_link.hpp"
#include "runtime/link/paced_frames.hpp"
#include "tls/dial.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace coppice {

/// The client's end of a connection with the protocol of `proto/client.proto`.
/// Its thread fails all open requests when the node hangs up or falls silent.
class secure_link {
public:
  /// @param address The node's address, for error messages.
  secure_link(tls::link line, std::string address);

  ~secure_link();

  secure_link(const secure_link&) = delete;

  secure_link& operator=(const secure_link&) = delete;

  void send(const link_sending_ptr& x);

private:
  void run();

  // Each returns whether the connection is still up.

  bool write();

  bool read();

  /// Returns the error for a lost connection.
  error lost() const;

  tls::link line_;
  std::string address_;
  /// Readable when there is something to write, or the thread must end.
  unique_fd wake_;
  /// When data last arrived from the node.
  tls::deadline heard_ = tls::deadline::clock::now();
  /// The bytes being sent; the first `written_` of them are already written.
  std::string output_;
  size_t written_ = 0;

  /// Guards the members below.
  std::mutex mutex_;
  net::paced_frames<proto::ClientFrame, proto::NodeFrame> frames_{
    line_.io.is_secure()};
  /// Requests that await a reply, by frame number.
  std::map<uint64_t, link_sending_ptr> open_;
  uint64_t last_request_number_ = 0;
  bool is_closed_ = false;

  std::thread thread_;
};

/// Connects over TLS with the client's credential, and renews the credential if
/// it is due. Without a credential, connects through the node's local socket.
/// @param host Numeric address of *target*.
/// @returns Null if the client should speak BASP instead.
result<std::unique_ptr<secure_link>>
dial_securely(const client_options& options, const host_port& target,
              const std::string& host);

} // namespace coppice
