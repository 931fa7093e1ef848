// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/link_codec.hpp"
#include "tls/dial.hpp"

#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace coppice {

/// The client's end of a connection. Its thread fails all open requests when
/// the node hangs up or falls silent.
class client_link {
public:
  /// Completes the handshake of *codec* by *end*, and starts the thread.
  /// @param address The node's address, for the errors of `send`.
  /// @returns `unreachable` if another try may work, or `protocol_violation`.
  static result<std::unique_ptr<client_link>>
  open(tls::link line, std::unique_ptr<link_codec> codec, std::string address,
       tls::deadline end);

  ~client_link();

  client_link(const client_link&) = delete;

  client_link& operator=(const client_link&) = delete;

  /// Sends a request. The caller may stop waiting for the answer at any time.
  std::future<result<proto::Reply>> send(const proto::Request& x);

  /// Returns whether the node has proven that it belongs to the cluster of the
  /// client's credential.
  bool is_secure() const noexcept {
    return line_.io.is_secure();
  }

  /// The version in the node's greeting; empty if there was none.
  std::string node_version;

private:
  client_link(tls::link line, std::unique_ptr<link_codec> codec,
              std::string address);

  void run();

  /// Waits until there is something to read or write, but not for long.
  void await_work();

  // Each returns an error if the connection has ended.

  result<> write();

  result<> read();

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
  std::unique_ptr<link_codec> codec_;
  /// Requests that await a reply, by number.
  std::map<uint64_t, std::promise<result<proto::Reply>>> open_;
  uint64_t last_request_number_ = 0;
  bool is_closed_ = false;

  std::thread thread_;
};

} // namespace coppice
