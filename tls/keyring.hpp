// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/session.hpp"

#include <filesystem>
#include <list>
#include <memory>
#include <mutex>
#include <string>

namespace coppice::tls {

/// Name of a node's credential in its folder for TLS.
inline constexpr std::string_view credential_file_name = "credential.pem";

/// The credential of a node, whom it trusts, and the connections that rest on
/// that. Shared by all threads; only one of them calls the modifiers.
class keyring : public std::enable_shared_from_this<keyring> {
public:
  /// One moment of it.
  struct contents {
    credential own;
    /// Only the revocations.
    proto::TrustRow trust;
    context for_cluster;
    context for_web;
  };

  /// Reads the files in *dir*.
  /// @param takes_plain Whether connections without TLS are accepted, too.
  static result<std::shared_ptr<keyring>> open(std::filesystem::path dir,
                                               bool takes_plain);

  std::shared_ptr<const contents> get() const;

  bool takes_plain() const noexcept {
    return takes_plain_;
  }

  const std::filesystem::path& dir() const noexcept {
    return dir_;
  }

  /// Decides on the other end of a finished handshake. The socket of a session
  /// that is admitted is shut down when its peer or its CA loses the trust.
  /// @param protocol What the session is for.
  /// @returns `protocol_violation` with a reason that fits both ends.
  result<> admit(session& x, std::string_view protocol);

  // -- modifiers, which block on the disk -------------------------------------

  /// Saves the next credential, and uses it.
  result<> replace(credential x);

  /// Uses the file of the credential if somebody else has replaced it by one
  /// for the same name.
  result<> reload();

  /// Adds the revocations of *x*, and saves them. They hold even if that fails.
  result<> revoke(const proto::TrustRow& x);

private:
  struct admitted {
    int fd;
    proto::Identity peer;
    uint32_t authority;
  };

  keyring(std::filesystem::path dir, bool takes_plain);

  result<> use(credential own, proto::TrustRow trust);

  std::filesystem::path dir_;
  bool takes_plain_;
  /// Of the credential's file when it was last read.
  std::filesystem::file_time_type changed_{};
  mutable std::mutex mutex_;
  std::shared_ptr<const contents> contents_;
  std::list<admitted> links_;
};

using keyring_ptr = std::shared_ptr<keyring>;

/// Logs a warning, but the same one once a minute, and only so many in all:
/// strangers can cause them.
void complain(const std::string& line);

} // namespace coppice::tls
