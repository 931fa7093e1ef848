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

/// A node's credential, its revocation list, and the connections that were
/// authenticated with them. Shared by all threads; only one thread calls the
/// modifiers.
class keyring : public std::enable_shared_from_this<keyring> {
public:
  /// An immutable snapshot of the keyring.
  struct contents {
    credential own;
    /// Only the revoked names.
    proto::TrustRow trust;
    context for_cluster;
    context for_web;
  };

  /// Reads the files in *dir*.
  /// @param takes_plain Whether connections without TLS are accepted, too.
  static result<std::shared_ptr<keyring>> open(std::filesystem::path dir,
                                               bool takes_plain);

  std::shared_ptr<const contents> get() const;

  /// Returns whether connections without TLS are accepted, too.
  bool takes_plain() const noexcept {
    return takes_plain_;
  }

  const std::filesystem::path& dir() const noexcept {
    return dir_;
  }

  /// Authorizes the peer after a handshake. If the peer or its CA is later
  /// distrusted, the session's socket is shut down.
  /// @param protocol What the session is for.
  /// @returns `protocol_violation` with a reason that can be shown at both
  ///          ends.
  result<> admit(session& x, std::string_view protocol);

  // -- modifiers, which block on the disk -------------------------------------

  /// Saves the next credential, and uses it.
  result<> replace(credential x);

  /// Reloads the credential file if it was replaced externally by one for the
  /// same holder.
  result<> reload();

  /// Enforces the revocations of names in *x*; see also `save_revocations`.
  result<> revoke(const proto::TrustRow& x);

private:
  /// An open connection whose peer has been authenticated.
  struct admitted {
    int fd;
    proto::Identity peer;
    uint32_t authority;
  };

  keyring(std::filesystem::path dir, bool takes_plain);

  /// Switches to *own* and *trust*, and disconnects peers that are not trusted
  /// any more.
  result<> use(credential own, proto::TrustRow trust);

  std::filesystem::path dir_;
  bool takes_plain_;
  /// Modification time of the credential file when it was last read.
  std::filesystem::file_time_type changed_{};
  mutable std::mutex mutex_;
  std::shared_ptr<const contents> contents_;
  std::list<admitted> links_;
};

using keyring_ptr = std::shared_ptr<keyring>;

/// Logs a rate-limited warning: each text at most once a minute, and a limited
/// number in total, because unauthenticated peers can trigger them.
void complain(const std::string& line);

} // namespace coppice::tls
