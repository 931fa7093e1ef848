// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/sign_ins.hpp"
#include "runtime/access/token_rules.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/restore.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A cluster group in which ann has a token and a trigger.
struct office : machine {
  explicit office(uint32_t format = tables_format) : machine(format) {
    now_ms = date_ms = 1'000'000;
    add_token("ann", "ann");
    add_token("ci", "ci");
    define("ann", "p/t");
  }

  /// Applies a command a second after the previous one.
  ec step(const proto::Command& x) {
    now_ms = date_ms += 1'000;
    auto said = run(x);
    return static_cast<ec>(said.token().error().code()
                           + said.definition().error().code());
  }

  void add_token(const std::string& name, const std::string& secret,
                 bool is_link = false) {
    proto::Command x;
    auto& row = *x.mutable_token()->mutable_created();
    row.set_name(name);
    row.set_role(proto::OPERATOR);
    row.set_hash(hash_token(secret));
    if (is_link) {
      row.set_holder("bo");
      row.set_holder_since_ms(1);
      row.set_is_for_browser(true);
      row.set_is_link(true);
      row.set_expires_ms(date_ms + 600'000);
    }
    demand(step(x) == ec{}, "not created: " + name);
  }

  /// Plans a sign-in as *next*, or the sign-out if that is empty.
  result<proto::Command> plan(const std::string& secret,
                              const std::string& next) {
    proto::SignInRequest x;
    next.empty() ? x.set_close(secret) : x.set_open(secret);
    auto change = plan_browser_change(x, read(get_tokens), hash_token(next),
                                      date_ms, std::chrono::days{365});
    if (!change)
      return change.error();
    proto::Command out;
    *out.mutable_token() = change.value();
    return out;
  }

  ec browse(const std::string& secret, const std::string& next = "") {
    auto x = plan(secret, next);
    return x ? step(x.value()) : x.error().code;
  }

  void revoke_token(const std::string& name) {
    proto::Command x;
    x.mutable_token()->set_revoked(name);
    step(x);
  }

  void revoke_person(const std::string& name) {
    proto::Command x;
    x.mutable_trust()->set_revoke(name);
    step(x);
  }

  void repeat(const proto::TrustRow& remembered) {
    proto::Command x;
    *x.mutable_trust()->mutable_remembered() = remembered;
    step(x);
  }

  ec define(const std::string& by, const std::string& name) {
    proto::Command x;
    x.set_by(by);
    auto& trigger = *x.mutable_definition()->add_put_triggers();
    trigger.set_name(name);
    trigger.mutable_schedule()->add_on("e");
    return step(x);
  }

  ec resume() {
    proto::Command x;
    x.mutable_definition()->add_resume("p/t");
    return step(x);
  }

  bool is_paused(const std::string& name = "p/t") const {
    return read([&](const table_view& view) {
      return get_trigger(view, name).value().paused();
    });
  }

  bool accepts(const std::string& secret) const {
    return std::ranges::count(read(get_tokens), hash_token(secret),
                              &proto::TokenRow::hash)
           > 0;
  }
};

} // namespace

CAF_TEST(one command ends the token and browsers and triggers of a person) {
  office x;
  x.browse("ann", "browser");
  x.define("bo", "p/other");
  x.revoke_person("ann");
  CAF_CHECK(!x.accepts("ann") && !x.accepts("browser") && x.accepts("ci"));
  CAF_CHECK(x.is_paused() && !x.is_paused("p/other"));
  CAF_CHECK(x.define("ann", "p/late") == ec::forbidden);
  CAF_CHECK(x.resume() == ec::conflict);
  CAF_MESSAGE("an admin takes the trigger over");
  CAF_CHECK(x.define("root", "p/t") == ec{} && x.is_paused());
  CAF_CHECK(x.resume() == ec{} && !x.is_paused());
}

CAF_TEST(a name that is used again gets back nothing by itself) {
  office x;
  x.revoke_person("ann");
  x.add_token("ann", "second");
  CAF_CHECK(!x.accepts("ann") && x.is_paused());
  CAF_CHECK(x.define("ann", "p/new") == ec{} && x.resume() == ec{});
}

CAF_TEST(root can define triggers although its credential is revoked) {
  office x;
  x.revoke_person("root");
  CAF_CHECK(x.define("root", "p/t") == ec{});
}

CAF_TEST(revocations keep their meaning in earlier formats) {
  office x{lasting_changes_format};
  x.revoke_person("ann");
  x.revoke_token("ci");
  CAF_CHECK(x.accepts("ann") && !x.is_paused());
  auto trust = x.read(get_whole_trust);
  CAF_CHECK(trust.tokens().empty());
}

CAF_TEST(a link works once and only until it expires) {
  office x;
  x.add_token("bo.1", "link", true);
  x.add_token("bo.2", "late", true);
  auto rival = unwrap(x.plan("link", "second"));
  CAF_CHECK(x.browse("link", "first") == ec{});
  CAF_CHECK(x.step(rival) == ec::not_found);
  CAF_CHECK(x.accepts("first") && !x.accepts("second") && !x.accepts("link"));
  x.date_ms += 600'000;
  CAF_CHECK(x.browse("late", "third") == ec::not_found);
}

CAF_TEST(signing out ends one browser and revoking its token ends all) {
  office x;
  for (size_t i = 0; i <= max_browsers_per_token; ++i)
    x.browse("ci", "browser" + std::to_string(i));
  CAF_CHECK(!x.accepts("browser0") && x.accepts("browser1"));
  CAF_CHECK(x.browse("browser1", "copy") == ec::conflict);
  CAF_CHECK(x.browse("ci") == ec::conflict);
  CAF_CHECK(x.browse("browser1") == ec{});
  CAF_CHECK(!x.accepts("browser1") && x.accepts("browser2") && x.accepts("ci"));
  x.revoke_token("ci");
  CAF_CHECK_EQUAL(x.read(get_tokens).size(), 1u);
}

CAF_TEST(a restore revives nothing that a node remembers) {
  auto prepare = [](office& x) {
    x.add_token("kept", "kept");
    x.add_token("bo.1", "link", true);
    x.browse("kept", "browser");
    x.browse("ci", "of ci");
  };
  office lost;
  prepare(lost);
  lost.revoke_person("ann");
  lost.revoke_token("ci");
  lost.browse("browser");
  lost.browse("link", "new");
  for (auto is_told_later : {false, true}) {
    office x;
    prepare(x);
    x.date_ms = lost.date_ms;
    state_machine::restore_terms terms{x.date_ms, 1, 1};
    if (is_told_later)
      x.repeat(lost.read(get_whole_trust));
    else
      terms.revocations = lost.read(get_whole_trust);
    x.edit(
      [&](table_view& view) { state_machine::restoration{terms}.begin(view); });
    CAF_CHECK(x.is_paused() && x.resume() == ec::conflict);
    CAF_CHECK(x.accepts("kept") && x.read(get_tokens).size() == 1);
  }
}

CAF_TEST(a node that returns late revokes nothing that is newer) {
  office lost;
  lost.revoke_person("ann");
  office x;
  x.date_ms = lost.date_ms;
  x.revoke_token("ann");
  x.add_token("ann", "second");
  x.define("ann", "p/new");
  x.repeat(lost.read(get_whole_trust));
  CAF_CHECK(x.accepts("second") && x.is_paused() && !x.is_paused("p/new"));
  CAF_CHECK(x.resume() == ec{});
}
