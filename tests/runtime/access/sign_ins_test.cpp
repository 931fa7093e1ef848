// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/sign_ins.hpp"

#include "runtime/access/token_rules.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a sign - in follows its own credential) {
  proto::SignInRequest asked;
  asked.set_hash(hash_token("x"));
  asked.mutable_holder()->set_name(std::string(64, 'a'));
  asked.mutable_holder()->set_role(proto::VIEWER);
  asked.mutable_holder()->set_since_ms(5);
  proto::TokenCommand made;
  *made.mutable_created() = make_sign_in(asked, 0, std::chrono::seconds{1});
  CAF_CHECK(check_token_change(made).has_value());
  std::vector tokens{made.created()};
  proto::CredentialRow row;
  *row.mutable_holder() = asked.holder();
  row.set_expires_ms(9'000);
  reconcile_sign_ins(tokens, {row}, {});
  CAF_CHECK(tokens.at(0).expires_ms() == 9'000);
  CAF_MESSAGE("an earlier credential of that name is no longer trusted");
  row.set_is_revoked(true);
  row.mutable_holder()->set_since_ms(4);
  reconcile_sign_ins(tokens, {row}, {});
  CAF_CHECK(tokens.size() == 1);
  row.mutable_holder()->set_since_ms(5);
  reconcile_sign_ins(tokens, {row}, {});
  CAF_CHECK(tokens.empty());
}
