// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "tls/invitation.hpp"
#include "tls/keyring.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <string>

namespace coppice {

/// Sent to TRUST_KEEPER once the node listens on its port.
struct trust_keeper_contacts {
  api_actor cluster;
  /// Where others reach this node, as HOST:PORT.
  std::string address;
};

/// Reports a credential that a client has connected with, or that was just
/// issued for an invitation.
struct client_seen {
  proto::CredentialRow credential;
};

/// TRUST_KEEPER keeps the keyring of its node up to date: it fetches
/// revocations, renews the credential, and follows a new CA. It also answers
/// requests for invitations. Without TLS, it only saves revocations and repeats
/// them after a restore. Needs a thread of its own.
using trust_keeper_actor
  = api_actor::extend<caf::reacts_to<trust_keeper_contacts>,
                      caf::reacts_to<client_seen>, caf::reacts_to<atom::tick>>;

struct trust_keeper_options {
  /// Null without TLS.
  tls::keyring_ptr keys;
  tls::host_list hosts;
  std::chrono::milliseconds validity{0};
  /// Interval between check-ins with the cluster.
  std::chrono::milliseconds interval{2'000};
  /// Obtains a new credential for a fleet node whose credential has expired.
  std::function<result<tls::credential>()> join_again{};
  /// Where to save the cluster's managers; empty for nowhere.
  std::filesystem::path managers_file{};
  /// `tls.dir`.
  std::filesystem::path dir{};
};

/// Returns the invitations of the node that has *keys*.
tls::invitation_book invitations_of(const tls::keyring& keys);

/// Renews the credential of a manager if that is due.
result<> renew_manager_credential(const trust_keeper_options& x);

/// State of the actor that renews the node's credential and applies
/// revocations.
struct trust_keeper_state {
  explicit trust_keeper_state(trust_keeper_actor::pointer selfptr)
    : self(selfptr) {}

  proto::Reply on_request(const proto::Request& x);

  result<proto::Invitation> invite_fleet(proto::InviteRequest x);

  void on_tick();

  /// Applies the cluster's latest revocations and CA rotation.
  void on_trust(const proto::TrustRow& x);

  /// Enforces and saves the revocations in *x*.
  /// @returns All revocations that this node has saved.
  result<proto::TrustRow> remember(const proto::TrustRow& x) const;

  /// Renews the credential if that is due, and performs the next step of a CA
  /// rotation.
  void maintain_credential();

  void request_renewal();

  /// Reports the credentials in use to the cluster, and fetches changes of its
  /// trust state.
  void check_in();

  /// Logs a failure of something that the next tick tries again.
  static void report(const result<>& outcome);

  static constexpr const char* name = "trust_keeper";

  trust_keeper_actor::pointer self;
  trust_keeper_options options;
  trust_keeper_contacts contacts;
  /// Version of the last `TrustRow` that this node has saved.
  int64_t known = 0;
  /// Saved revocations that the cluster may not have.
  proto::TrustRow unconfirmed;
  /// The cluster's latest CA rotation.
  proto::Succession succession;
  /// Credentials of clients that the cluster has not recorded yet, by name.
  std::map<std::string, proto::CredentialRow> unreported;
  /// Whether a report of this node's credential to the cluster is in flight.
  bool is_checking_in = false;
  bool is_renewing = false;
};

trust_keeper_actor::behavior_type
trust_keeper(observed_pointer<trust_keeper_actor, trust_keeper_state> self,
             trust_keeper_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::trust_keeper_contacts)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::client_seen)
