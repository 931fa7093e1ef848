// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/trust_keeper.hpp"

#include "actors/replies.hpp"
#include "config/node/saved_managers.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/access/revocations.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/fleet_invitation.hpp"
#include "tls/saved_revocations.hpp"

#include <memory>
#include <utility>

namespace coppice {

namespace {

/// Only a safety net: CLUSTER_LINK replies sooner even if no manager does.
constexpr std::chrono::seconds trust_answer_timeout{60};

result<> install_credential(tls::keyring& keys, result<tls::credential> next) {
  if (!next)
    return next.error();
  auto done = keys.replace(next.value());
  if (done)
    log::info("the credential is renewed until {}, by CA {}",
              tls::format_utc_minute(tls::expires_at(next.value().own)),
              next.value().generation());
  return done;
}

} // namespace

tls::invitation_book invitations_of(const tls::keyring& keys) {
  return tls::invitation_book{keys.dir() / "invitations"};
}

result<> renew_manager_credential(const trust_keeper_options& x) {
  auto own = x.keys->get()->own;
  auto now = wall_clock_ms();
  if (!own.issuer_secret || !tls::is_due(own, x.hosts, now))
    return ok();
  return install_credential(*x.keys,
                            tls::renew_here(own, x.hosts, {now, x.validity}));
}

proto::Reply trust_keeper_state::on_request(const proto::Request& x) {
  if (x.has_check_in()) {
    static_cast<void>(remember(x.check_in().remembered()));
    return {};
  }
  auto keys = options.keys->get();
  auto made = x.invite().holder().kind() == proto::Identity::FLEET
                ? invite_fleet(x.invite())
                : invitations_of(*options.keys)
                    .invite(keys->own, x.invite().holder(), keys->trust,
                            wall_clock_ms());
  if (!made)
    return refusal(made.error());
  log::info("{} invites {}", x.by(), describe(made.value().holder()));
  proto::Reply reply;
  reply.mutable_invite()->set_word(tls::encode_invitation(made.value()));
  reply.mutable_invite()->set_address(contacts.address);
  return reply;
}

result<proto::Invitation>
trust_keeper_state::invite_fleet(proto::InviteRequest x) {
  auto keys = options.keys->get();
  if (x.managers().empty())
    x.add_managers(contacts.address);
  auto made = tls::invite_fleet(keys->own, x, keys->trust, wall_clock_ms());
  if (!made)
    return made;
  auto& row = unreported[x.holder().name()];
  *row.mutable_holder() = made.value().holder();
  row.set_issued_ms(wall_clock_ms());
  row.set_expires_ms(made.value().expires_ms());
  row.set_generation(keys->own.generation());
  check_in();
  return made;
}

void trust_keeper_state::on_tick() {
  self->delayed_send(self, options.interval, atom::tick::value);
  if (options.keys)
    report(options.keys->reload());
  maintain_credential();
  check_in();
}

void trust_keeper_state::on_trust(const proto::TrustRow& x) {
  if (auto saved = remember(x)) {
    known = x.version();
    unconfirmed = missing_revocations(x, saved.value());
  }
  succession = x.succession();
  maintain_credential();
}

result<proto::TrustRow>
trust_keeper_state::remember(const proto::TrustRow& x) const {
  if (options.keys)
    report(options.keys->revoke(x));
  auto saved = tls::save_revocations(options.dir, x, wall_clock_ms());
  if (!saved)
    tls::complain("cannot save revocations, so a restore may undo them: "
                  + saved.error().message);
  return saved;
}

void trust_keeper_state::maintain_credential() {
  if (!options.keys)
    return;
  auto& keys = *options.keys;
  auto own = keys.get()->own;
  auto now = wall_clock_ms();
  if (options.join_again && tls::expires_at(own.own) <= now)
    return report(install_credential(keys, options.join_again()));
  switch (tls::next_upkeep(own, succession, options.hosts, now)) {
    case tls::upkeep::drop_former:
      return report(
        keys.replace(tls::without_former(own, succession).value_or(own)));
    case tls::upkeep::take_over:
      return report(
        install_credential(keys, tls::take_over(own, succession, options.hosts,
                                                {now, options.validity})));
    case tls::upkeep::renew_here:
      return report(renew_manager_credential(options));
    case tls::upkeep::ask:
      return request_renewal();
    case tls::upkeep::none:
      return;
  }
}

void trust_keeper_state::request_renewal() {
  if (std::exchange(is_renewing, true))
    return;
  auto last = options.keys->get()->own;
  auto renewal = std::make_shared<tls::renewal>(last, options.hosts);
  proto::Request request;
  *request.mutable_renew() = renewal->request();
  self->request(contacts.cluster, trust_answer_timeout, std::move(request))
    .then(
      [this, renewal, last](const proto::Reply& x) {
        is_renewing = false;
        // Discard the renewal if a new join has replaced the credential
        // meanwhile.
        if (options.keys->get()->own.holder().since_ms()
            != last.holder().since_ms())
          return;
        report(x.has_error()
                 ? result<>{to_error(x.error())}
                 : install_credential(*options.keys,
                                      renewal->finish(x.renew().grant())));
      },
      [this](const caf::error&) { is_renewing = false; });
}

void trust_keeper_state::check_in() {
  if (std::exchange(is_checking_in, true))
    return;
  proto::Request request;
  auto& x = *request.mutable_check_in();
  if (options.keys)
    *x.mutable_credential() = tls::row_of(options.keys->get()->own.own);
  x.set_known(known);
  auto repeats = unconfirmed.ByteSizeLong() > 0;
  *x.mutable_remembered() = unconfirmed;
  auto clients = std::exchange(unreported, {});
  for (auto& [client, credential] : clients)
    *x.add_clients() = credential;
  auto done = [this, clients, repeats](const proto::Reply& reply) {
    is_checking_in = false;
    // Only an empty reply confirms that the client credentials were recorded.
    if (!reply.has_check_in() || reply.check_in().has_trust())
      unreported.insert(clients.begin(), clients.end());
    if (reply.check_in().has_trust())
      on_trust(reply.check_in().trust());
    // What the cluster still does not have, has expired by the leader's clock.
    if (repeats && reply.check_in().has_trust())
      unconfirmed.Clear();
    if (auto managers = list_of_managers(reply.check_in().managers());
        !managers.empty() && !options.managers_file.empty())
      if (auto saved = save_managers(options.managers_file, managers); !saved)
        tls::complain("cannot save the list of managers: "
                      + saved.error().message);
  };
  self->request(contacts.cluster, trust_answer_timeout, std::move(request))
    .then(done, [done](const caf::error&) { done({}); });
}

void trust_keeper_state::report(const result<>& outcome) {
  if (!outcome)
    tls::complain("cannot keep the credential up to date: "
                  + outcome.error().message);
}

trust_keeper_actor::behavior_type
trust_keeper(observed_pointer<trust_keeper_actor, trust_keeper_state> self,
             trust_keeper_options options) {
  self->state.options = std::move(options);
  return {
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](trust_keeper_contacts& x) {
      self->state.contacts = std::move(x);
      if (auto saved = self->state.remember({}))
        self->state.unconfirmed = std::move(saved.value());
      self->state.on_tick();
    },
    [self](const client_seen& x) {
      self->state.unreported[x.credential.holder().name()] = x.credential;
    },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
