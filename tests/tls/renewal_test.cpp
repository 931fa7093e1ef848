// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/support/temp_folder.hpp"
#include "tests/tls/tls_fixture.hpp"
#include "tls/invitation.hpp"
#include "tls/trust_policy.hpp"
#include "tls/web_certificate.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;
using namespace coppice::tls;

CAF_TEST_FIXTURE_SCOPE(renewal_tests, test::tls_fixture)

CAF_TEST(only a manager gets the key of the CA) {
  CAF_CHECK(!worker.issuer_secret && !client.issuer_secret);
  CAF_CHECK(
    signed_by(manager, who(proto::Identity::MANAGER, "b")).issuer_secret);
  CAF_CHECK(fails_with(
    answer_renewal(manager, renewal{manager, {}}.request(), {}, after(0)),
    "renews its own"));
}

CAF_TEST(a file that is not whole says what it lacks) {
  CAF_CHECK(fails_with(parse_credential(grant_of(client)), "no private key"));
  CAF_CHECK(
    fails_with(parse_credential(private_pem(client.secret)), "is missing"));
  CAF_CHECK(
    fails_with(parse_credential(private_pem(worker.secret) + grant_of(client)),
               "do not belong together"));
  std::string from_windows;
  for (auto c : to_pem(manager))
    from_windows += c == '\n' ? "\r\n" : std::string(1, c);
  CAF_CHECK(parse_credential(from_windows));
}

CAF_TEST(a certificate from the future is due) {
  CAF_CHECK(!is_due(manager, {}, now - 60'000));
  CAF_CHECK(is_due(manager, {}, now - 86'400'000));
}

CAF_TEST(a damaged chain does not replace a whole one) {
  test::temp_folder place;
  auto file = place.path() / "web.pem";
  auto text
    = private_pem(worker.secret) + to_pem(worker.own) + to_pem(worker.issuer);
  std::ofstream{file} << text;
  auto web = web_certificate::open({file, file}).value();
  std::ofstream{file} << text.substr(0, text.size() - 100);
  CAF_CHECK(web->trouble(now).value_or("").starts_with("HTTPS continues with"));
  CAF_CHECK(web_certificate::open({file, file}));
}

CAF_TEST(a renewal keeps the identity and changes key and hosts) {
  host_list hosts{"example.org", "10.0.0.1", "::1"};
  CAF_CHECK(!is_due(worker, {}, now) && is_due(worker, hosts, now));
  CAF_CHECK(is_due(worker, {}, after(1).now));
  renewal x{worker, hosts};
  auto next
    = x.finish(answer_renewal(manager, x.request(), {}, after(1)).value());
  CAF_REQUIRE(next);
  CAF_CHECK(to_uri(next.value().holder()) == to_uri(worker.holder()));
  CAF_CHECK(!is_same_key(next.value().secret, worker.secret));
  CAF_CHECK(!is_due(next.value(), hosts, after(1).now));
  CAF_CHECK(supersedes(row_of(next.value().own), row_of(worker.own)));
}

CAF_TEST(a renewal needs a valid credential and its key) {
  auto request = renewal{client, {}}.request();
  auto answer = [&](const proto::TrustRow& trust, int64_t hours) {
    return answer_renewal(manager, request, trust, after(hours));
  };
  CAF_CHECK(answer(revoking("an", now), 0));
  CAF_CHECK(fails_with(answer(revoking("ann", now), 0), "revoked"));
  CAF_CHECK(fails_with(answer({}, 4), "expired"));
  request.set_public_key(public_pem(make_key()));
  CAF_CHECK(fails_with(answer({}, 0), "is not signed with"));
  request = renewal{worker, {"a,URI:coppice:manager:a::1"}}.request();
  CAF_CHECK(fails_with(answer({}, 0), "not a host name"));
  auto other = found_cluster("a", {}, after(0)).value();
  request = renewal{signed_by(other, client.holder()), {}}.request();
  CAF_CHECK(fails_with(answer({}, 0), "is not signed with"));
}

CAF_TEST(an invitation is good once and for an hour) {
  invitation_book book{folder.path() / "invitations"};
  auto made = book.invite(manager, client.holder(), {}, now).value();
  proto::JoinRequest x;
  x.set_invitation(
    parse_invitation(encode_invitation(made)).value().SerializeAsString());
  x.set_public_key(public_pem(make_key()));
  CAF_CHECK(fails_with(book.redeem(manager, x, {}, after(2)), "expired"));
  CAF_CHECK(fails_with(book.redeem(manager, x, revoking("ann", now), after(0)),
                       "revoked"));
  CAF_CHECK(book.redeem(manager, x, {}, after(0)));
  CAF_CHECK(book.redeem(manager, x, {}, after(0)));
  x.set_public_key(public_pem(make_key()));
  CAF_CHECK(fails_with(book.redeem(manager, x, {}, after(0)), "has been used"));
  made.mutable_holder()->set_role(proto::ADMIN);
  x.set_invitation(made.SerializeAsString());
  CAF_CHECK(fails_with(book.redeem(manager, x, {}, after(0)), "not known"));
}

CAF_TEST(an invitation after a revocation is valid whatever the clocks say) {
  auto trust = revoking("ann", now + hour_ms);
  auto made = invitation_book{folder.path()}.invite(manager, client.holder(),
                                                    trust, now);
  CAF_CHECK(!is_revoked(trust, made.value().holder()));
}

CAF_TEST(no word that is cut is taken for an invitation) {
  auto word = encode_invitation(invitation_book{folder.path()}
                                  .invite(manager, worker.holder(), {}, now)
                                  .value());
  for (size_t n = 0; n < word.size(); ++n)
    CAF_CHECK(!parse_invitation(word.substr(0, n)));
  CAF_CHECK(parse_invitation(word.substr(0, 40) + "\r\n " + word.substr(40)));
}

CAF_TEST(each manager of the cluster can follow a new CA and no other) {
  auto next = make_succession(manager, now);
  auto second = signed_by(manager, who(proto::Identity::MANAGER, "b"));
  CAF_REQUIRE(is_successor(second, next));
  auto renewed = take_over(second, next, {}, after(0)).value();
  CAF_CHECK(renewed.generation() == 2u && !is_successor(renewed, next));
  CAF_CHECK(parse_credential(to_pem(renewed)));
  CAF_CHECK(!without_former(renewed, next));
  CAF_CHECK(read_private_keys(next.sealed_key()).empty());
  auto other = found_cluster("a", {}, after(0)).value();
  CAF_CHECK(!is_successor(other, next)
            && !take_over(other, next, {}, after(0)));
}

CAF_TEST(a node follows the CA before it looks at its dates) {
  auto step
    = [&](const credential& x, const proto::Succession& last, int hours) {
        return next_upkeep(x, last, {}, after(hours).now);
      };
  CAF_CHECK(step(manager, {}, 0) == upkeep::none);
  CAF_CHECK(step(manager, {}, 1) == upkeep::renew_here);
  CAF_CHECK(step(worker, {}, 1) == upkeep::ask);
  auto next = make_succession(manager, now);
  CAF_CHECK(step(manager, next, 1) == upkeep::take_over);
  CAF_CHECK(step(worker, next, 0) == upkeep::ask);
  auto renewed = take_over(manager, next, {}, after(0)).value();
  CAF_CHECK(step(renewed, next, 0) == upkeep::none);
  next.set_is_finished(true);
  CAF_CHECK(step(renewed, next, 1) == upkeep::drop_former);
}

CAF_TEST(a client follows a node to a new CA but never back) {
  auto needs = [&](const credential& x, uint32_t generation, bool has_former) {
    proto::Greeting node;
    node.set_generation(generation);
    node.set_trusts_former(has_former);
    return needs_renewal(x, node, now);
  };
  CAF_CHECK(!needs(client, 1, false) && needs(client, 2, true));
  CAF_CHECK(needs_renewal(client, {}, after(1).now));
  auto next = take_over(manager, make_succession(manager, now), {}, after(0));
  auto renewed = signed_by(next.value(), client.holder());
  CAF_CHECK(!needs(renewed, 1, false) && !needs(renewed, 2, true));
  CAF_CHECK(needs(renewed, 2, false));
}

CAF_TEST(a replacement is finished once all have followed) {
  trust_view view{&manager, {}, {row_of(worker.own)}, {"a"}, now};
  proto::TrustRequest replace;
  replace.set_replace(true);
  proto::TrustRequest finish;
  finish.set_finish(true);
  CAF_CHECK(fails_with(plan_change(view, finish), "no CA is being replaced"));
  auto next = plan_change(view, replace).value().command.succession();
  *view.trust.mutable_succession() = next;
  CAF_CHECK(fails_with(plan_change(view, replace), "still changing"));
  manager = take_over(manager, next, {}, after(0)).value();
  CAF_CHECK(fails_with(plan_change(view, replace), "already"));
  CAF_CHECK(fails_with(plan_change(view, finish), "not renewed yet: worker w"));
  view.rows = {row_of(signed_by(manager, worker.holder()).own)};
  auto last = plan_change(view, finish).value().command.succession();
  CAF_CHECK(without_former(manager, last) && !without_former(worker, last));
}

CAF_TEST(status warns of what is not renewed) {
  auto concerns = [&](int64_t minutes) {
    trust_view view{&manager,
                    {},
                    {row_of(client.own), row_of(worker.own)},
                    {},
                    now + minutes * 60'000};
    return list_credentials(view, {}).concerns_size();
  };
  CAF_CHECK(concerns(119) == 0 && concerns(121) == 2);
  // After expiry only the node's credential gets a warning. Years later the CA
  // gets one too.
  CAF_CHECK(concerns(181) == 1 && concerns(int64_t{3'300} * 24 * 60) == 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
