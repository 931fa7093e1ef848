// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"
#include "tls/context.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace coppice::tls {

/// First byte of a TLS handshake record, and of a TLS alert.
inline constexpr char handshake_byte = '\x16';
inline constexpr char alert_byte = '\x15';

/// The outcome of a step on a socket that does not block.
enum class progress : uint8_t { done, wants_read, wants_write, closed, failed };

/// Reads and writes a socket that does not block, with TLS or without. It does
/// not own the socket, and must end before that is closed. It raises no
/// SIGPIPE.
class session {
public:
  /// Without TLS.
  explicit session(int fd = -1);

  /// Creates the server side of a TLS session.
  session(const context& how, int fd);

  /// Creates the client side of a TLS session.
  session(const context& how, int fd, std::string_view protocol);

  session(session&&) noexcept;

  session& operator=(session&&) noexcept;

  ~session();

  /// Continues the handshake.
  progress do_handshake();

  /// @param n Gets the number of bytes, which is above 0 with `done`.
  progress read(void* to, size_t size, size_t& n);

  /// Returns whether there is something to read, and leaves it there.
  progress peek();

  /// Writes some of the bytes. If it has to wait, the next call must begin with
  /// the same bytes.
  progress write(const void* from, size_t size, size_t& n);

  /// Sends a TLS close_notify, if that is possible without blocking.
  void send_close_notify();

  /// Enables OpenSSL's read-ahead. Polling the socket then misses buffered
  /// input; see `has_input`.
  void read_ahead();

  /// Keeps *x* until the session ends.
  void hold(std::shared_ptr<void> x);

  /// Returns whether OpenSSL has buffered input that was not read yet.
  bool has_input() const;

  bool is_secure() const noexcept {
    return state_ != nullptr;
  }

  int fd() const noexcept {
    return fd_;
  }

  /// Explains `closed` or `failed`: `unreachable` if trying again may help,
  /// `conflict` if the other end speaks no TLS, or else `protocol_violation`.
  error failure() const;

  // -- after the handshake, with TLS ------------------------------------------

  std::string_view protocol() const;

  /// Returns the peer's verified credential; empty if it has none.
  proto::CredentialRow peer() const;

  /// Returns the generation of the trusted CA at the root of the peer's chain.
  uint32_t peer_authority() const;

  /// Returns the certificates that a server has shown, checked or not.
  std::vector<certificate> shown() const;

  struct state;

private:
  progress outcome_of(int code);

  int fd_;
  std::unique_ptr<state> state_;
};

/// A socket and its session.
struct link {
  unique_fd socket;
  session io;
};

} // namespace coppice::tls
