// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/fleet_invitation.hpp"

#include "tests/tls/tls_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tls_fixture {
  proto::Invitation invite() const {
    proto::InviteRequest x;
    *x.mutable_holder() = who(proto::Identity::FLEET, "spot");
    x.set_for_ms(hour_ms);
    return tls::invite_fleet(manager, x, trust, now).value();
  }

  result<tls::credential> join(const tls::credential& at, const char* name,
                               int64_t hours = 0) const {
    auto secret = tls::make_key();
    proto::JoinRequest x;
    x.set_invitation(invitation.SerializeAsString());
    x.set_public_key(tls::public_pem(secret));
    x.set_name(name);
    auto granted = tls::admit_to_fleet(at, x, trust, after(hours));
    return granted
             ? tls::parse_credential(tls::private_pem(secret) + granted.value())
             : granted.error();
  }

  proto::TrustRow trust;
  proto::Invitation invitation = invite();
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(fleet_invitation_tests, fixture)

CAF_TEST(any manager admits any number until it expires) {
  auto other = signed_by(manager, who(proto::Identity::MANAGER, "b"));
  CAF_CHECK(join(manager, "spot-1").value().holder().fleet() == "spot");
  CAF_CHECK(!join(other, "spot-2").value().issuer_secret);
  CAF_CHECK(fails_with(join(manager, "spot-3", 1), "expired"));
  CAF_CHECK(fails_with(join(manager, "a"), "must begin with"));
  CAF_CHECK(
    fails_with(join(tls::found_cluster("a", {}, after(0)).value(), "spot-1"),
               "not for this cluster"));
  invitation.set_expires_ms(invitation.expires_ms() + 1);
  CAF_CHECK(fails_with(join(manager, "spot-1"), "not for this cluster"));
}

CAF_TEST(a credential lasts a day and renews until its fleet is revoked) {
  tls::renewal next{join(manager, "spot-1").value(), {}};
  auto renew = [&] {
    return tls::answer_renewal(manager, next.request(), trust,
                               {now + 2 * hour_ms, 1'000h});
  };
  auto renewed = next.finish(renew().value()).value();
  CAF_CHECK(tls::expires_at(renewed.own) <= now + 26 * hour_ms + 1'000);
  trust = revoking("spot", now);
  CAF_CHECK(fails_with(renew(), "revoked"));
  CAF_CHECK(fails_with(join(manager, "spot-2"), "revoked"));
  invitation = invite();
  CAF_CHECK(join(manager, "spot-2").has_value());
}

CAF_TEST_FIXTURE_SCOPE_END()
