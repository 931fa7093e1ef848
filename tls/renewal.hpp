// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/credential.hpp"

#include <optional>
#include <string>
#include <vector>

// How credentials are made and renewed, and how a CA is replaced. No I/O.

namespace coppice::tls {

using host_list = std::vector<std::string>;

/// Maximum lifetime of the credential of a fleet's node.
inline constexpr std::chrono::milliseconds fleet_validity
  = std::chrono::days{1};

/// The current Unix time in milliseconds, and the lifetime of new certificates.
struct dates {
  int64_t now = 0;
  std::chrono::milliseconds validity{0};
};

/// Makes the CA of a new cluster, and the credential of its first manager.
result<credential> found_cluster(const std::string& manager,
                                 const host_list& hosts, dates when);

/// Signs a certificate.
/// @returns The grant for its holder, with the CA's key for a manager.
/// @pre *by* is a manager's credential.
result<std::string> grant(const credential& by, const terms& x);

/// Returns whether *x* needs renewal: it is not valid at *now*, a third of its
/// lifetime has passed, or it does not cover one of *hosts*.
bool is_due(const credential& x, const host_list& hosts, int64_t now);

/// Renews a manager's credential locally, even if it has expired.
result<credential> renew_here(const credential& x, const host_list& hosts,
                              dates when);

/// One renewal of a worker's or client's credential, which a manager must sign.
class renewal {
public:
  renewal(const credential& x, const host_list& hosts);

  const proto::RenewRequest& request() const noexcept {
    return request_;
  }

  /// Returns the next credential.
  result<credential> finish(const std::string& granted) const;

private:
  key secret_ = make_key();
  proto::RenewRequest request_;
};

/// Answers a request for a renewal with a grant.
/// @pre *by* is a manager's credential.
result<std::string> answer_renewal(const credential& by,
                                   const proto::RenewRequest& x,
                                   const proto::TrustRow& trust, dates when);

/// Creates the CA that replaces the CA in the manager's credential *x*.
proto::Succession make_succession(const credential& x, int64_t now);

/// Returns whether *next* replaces the CA that has signed *x*.
bool is_successor(const credential& x, const proto::Succession& next);

/// Returns a manager's credential under the next CA.
/// @pre `is_successor(x, next)`
result<credential> take_over(const credential& x, const proto::Succession& next,
                             const host_list& hosts, dates when);

/// Returns *x* without its former CA if the replacement *last* is finished;
/// otherwise `nullopt`.
std::optional<credential> without_former(const credential& x,
                                         const proto::Succession& last);

/// What a node must do next about its credential.
enum class upkeep : uint8_t {
  none,
  /// Stop trusting the CA that was replaced.
  drop_former,
  /// Switch to the new CA, as a node that holds a CA key.
  take_over,
  /// Renew with the node's own CA key.
  renew_here,
  /// Request a new credential from a manager.
  ask
};

/// @param last The latest CA replacement that the cluster has announced.
upkeep next_upkeep(const credential& x, const proto::Succession& last,
                   const host_list& hosts, int64_t now);

/// Returns whether a client must renew *x* after this greeting of a node.
bool needs_renewal(const credential& x, const proto::Greeting& node,
                   int64_t now);

} // namespace coppice::tls
