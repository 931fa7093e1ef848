// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/people_query.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/access/people.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Names the first healthy node for which *test* holds; empty if there is none.
std::string name_nodes_where(const table_view& view, auto test) {
  std::string out;
  size_t count = 0;
  for (auto& row : get_list_rows(view))
    if (row.state == node_state::healthy && test(decode_card(row.card))
        && ++count == 1)
      out = "node " + row.start.node;
  return count > 1 ? out + " (and " + std::to_string(count - 1) + " more)"
                   : out;
}

} // namespace

result<> check_only_tls(const table_view& view) {
  auto open = name_nodes_where(
    view, [](const auto& x) { return x.tls() != proto::ONLY_TLS; });
  if (open.empty())
    return ok();
  return error{ec::conflict, open
                               + " accepts connections without TLS, so members "
                                 "and Unix accounts cannot be kept apart"};
}

result<> check_name_is_free(const table_view& view,
                            const proto::PersonCommand& x) {
  if (!x.has_is_member()
      || x.is_member() == get_person(view, x.name()).is_member())
    return ok();
  auto in_use = [&](const char* command) {
    return error{ec::conflict, x.name()
                                 + " has another role; choose another name, or "
                                   "first run 'coppice "
                                 + command + " revoke " + x.name() + "'"};
  };
  if (auto row = get_credential(view, x.name());
      row && !is_revoked(get_trust(view), row->holder()))
    return in_use("tls");
  if (std::ranges::count(get_tokens(view), x.name(), &proto::TokenRow::name))
    return in_use("token");
  return ok();
}

std::string invitation_data(const proto::Identity& x) {
  return make_event_data(
    {{"invited", x.name()}, {"role", std::string{role_name(x.role())}}});
}

void add_roles(const table_view& view, const expiry_terms& terms,
               proto::PeopleReply& out) {
  auto& states = *out.mutable_states();
  for (auto& row : out.people())
    states[row.name()] = row.is_revoked() ? "revoked" : "not joined";
  auto add = [&](const std::string& name, proto::TokenRole role, int64_t end) {
    if (end != 0 && end <= terms.now_ms) {
      states[name] = "expired";
      return;
    }
    auto& known = out.mutable_roles()->insert({name, role}).first->second;
    known = std::max(known, role);
  };
  auto trust = get_trust(view);
  for (auto& row : get_credentials(view))
    if (auto& x = row.holder();
        x.kind() == proto::Identity::CLIENT && !is_revoked(trust, x))
      add(x.name(), x.role(), row.expires_ms());
  for (auto& row : get_tokens(view))
    if (row.holder().empty())
      add(row.name(), row.role(), row.expires_ms());
  // Only the manager that made an invitation has it, but all have its event.
  for_each_event(view, 0, [&](const proto::Event& x) {
    if (!x.name().empty() || x.data().empty()
        || x.at_ms() + terms.invitation_life.count() <= terms.now_ms)
      return true;
    proto::Identity who;
    who.set_name(event_value(x.data(), "invited"));
    who.set_since_ms(x.at_ms());
    if (!who.name().empty() && !is_revoked(trust, who))
      states[who.name()] = "invited as " + event_value(x.data(), "role");
    return true;
  });
  for (auto& [name, role] : out.roles())
    states[name] = std::string{role_name(role)};
}

bool has_member_workers(const table_view& view) {
  return !name_nodes_where(view, [](const auto& x) {
            return std::ranges::count(x.labels(), runs_members_label) > 0;
          }).empty();
}

void add_member_concerns(const table_view& view, proto::CredentialsReply& out) {
  if (!has_members(view))
    return;
  auto add = [&](proto::Concern::Weight weight, const std::string& text) {
    auto& x = *out.add_concerns();
    x.set_weight(weight);
    x.set_text(text);
    x.set_hint("coppice nodes");
  };
  if (auto okay = check_only_tls(view); !okay)
    add(proto::Concern::TROUBLE, okay.error().message);
  auto shared = name_nodes_where(view, [](const auto& x) {
    return x.worker()
           && std::ranges::count(x.labels(), runs_members_label) == 0;
  });
  if (!shared.empty())
    add(proto::Concern::NOTICE,
        shared
          + " has no worker.user: it gets no work of members, and commands "
            "that operators run there may gain admin rights");
}

std::vector<proto::Request> requests_to_stop(const table_view& view,
                                             const std::string& owner) {
  std::vector<proto::Request> out;
  auto person = get_person(view, owner);
  auto has_left = person.is_member() && person.is_revoked();
  proto::DefinitionCommand x;
  for (auto& row : get_triggers_of(view, owner))
    if (row.paused())
      x.add_pause(trigger_in(row).name());
  if (x.pause_size() > 0)
    *out.emplace_back().mutable_change_flows()->mutable_change() = x;
  for (auto& row : get_services(view))
    if (has_left && row.spec().run_as().owner() == owner && !row.stopped()
        && !row.removed())
      out.emplace_back().mutable_service()->set_stop(row.spec().name());
  return out;
}

result<proto::TokenRole> role_of_attempt(const table_view& view,
                                         const proto::CheckTokenReply& x) {
  auto person = get_person(view, x.owner());
  if (is_revoked_person(view, x.owner()))
    return error{ec::forbidden, "the owner of this task is revoked"};
  // Other people's commands could have read the token.
  if (runs_apart(person) && !x.runs_apart())
    return error{ec::forbidden, "this task does not run under the uid of its "
                                "owner, so it cannot act as "
                                  + x.owner()};
  return person.is_member() ? proto::MEMBER : proto::OPERATOR;
}

void warn_of_waiting_parents(const table_view& view,
                             const std::map<uint32_t, uint32_t>& parent_slots,
                             proto::CountsReply& out) {
  auto limits = get_product_limits(view);
  for (auto [number, slots] : parent_slots) {
    auto caps = limits.find(number);
    if (caps == limits.end() || !caps->second.has_max_slots()
        || slots < caps->second.max_slots())
      continue;
    auto product = get_product(view, number)->name();
    auto child = std::ranges::find_if(out.items(), [&](auto& x) {
      return x.product() == product && !x.first().empty();
    });
    if (child == out.items().end())
      continue;
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::WARNING);
    x.set_text("task " + child->first(0) + " cannot start: the cap of product "
               + product
               + " is filled by idle tasks that have submitted other tasks, "
                 "and probably wait for them");
    x.set_hint("coppice tasks --state running --product " + product);
    x.set_about("/v1/tasks/" + child->first(0));
    x.set_product(product);
  }
}

} // namespace coppice
