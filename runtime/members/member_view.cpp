// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/members/member_view.hpp"

#include "runtime/access/client_rights.hpp"
#include "runtime/access/people.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/members/event_scope.hpp"
#include "runtime/members/member_rights.hpp"
#include "runtime/refusal.hpp"

#include <algorithm>

namespace coppice {

namespace {

template <class T>
void keep_only(google::protobuf::RepeatedPtrField<T>& xs, auto is_visible) {
  xs.erase(std::remove_if(xs.begin(), xs.end(),
                          [&](const T& x) { return !is_visible(x); }),
           xs.end());
}

/// Copies only the fields that anybody may see, so new fields are hidden by
/// default.
proto::Task outline_of(const proto::Task& x) {
  proto::Task out;
  out.set_id(x.id());
  out.set_name(x.name());
  out.set_owner(x.owner());
  out.set_state(x.state());
  out.set_attempt(x.attempt());
  out.set_tries(x.tries());
  out.set_submitted_ms(x.submitted_ms());
  out.set_changed_ms(x.changed_ms());
  out.set_began_ms(x.began_ms());
  out.set_ran_until_ms(x.ran_until_ms());
  out.set_queued(x.queued());
  out.set_paused(x.paused());
  out.set_cancel_requested(x.cancel_requested());
  out.set_node_silent(x.node_silent());
  if (x.has_pieces())
    out.mutable_pieces()->set_count(x.pieces().count());
  if (x.has_gang())
    out.mutable_gang()->set_nodes(x.gang().nodes());
  if (auto& exec = x.spec().exec(); exec.has_resources())
    *out.mutable_spec()->mutable_exec()->mutable_resources() = exec.resources();
  return out;
}

/// @copydoc outline_of
proto::ServiceRow outline_of(const proto::ServiceRow& x) {
  proto::ServiceRow out;
  out.mutable_spec()->set_name(x.spec().name());
  out.mutable_spec()->set_instances(x.spec().instances());
  out.set_owner(x.owner());
  out.set_stopped(x.stopped());
  out.set_removed(x.removed());
  for (auto& place : x.places()) {
    auto& own = *out.add_places();
    own.set_instance(place.instance());
    own.set_node(place.node());
    own.set_status(place.status());
    own.set_has_data(place.has_data());
  }
  return out;
}

void censor_tasks(const proto::PersonRow& member, proto::Reply& x) {
  auto censor = [&](proto::Task& task) {
    if (!has_product(member, task.product()))
      task = outline_of(task);
  };
  if (x.has_list())
    std::ranges::for_each(*x.mutable_list()->mutable_tasks(), censor);
  if (x.has_get())
    for (auto& item : *x.mutable_get()->mutable_items())
      if (item.has_task())
        censor(*item.mutable_task());
  if (!x.has_counts())
    return;
  for (auto& item : *x.mutable_counts()->mutable_items())
    if (!has_product(member, item.product()))
      item.clear_first();
  x.mutable_counts()->clear_needs();
}

void censor_definitions(const proto::PersonRow& member, proto::Reply& x) {
  auto is_own = [&](auto& item) {
    auto& row = item.definition();
    return has_product(member,
                       product_of_flow(row.has_trigger() ? row.trigger().name()
                                                         : row.flow().name()));
  };
  if (x.has_flows())
    keep_only(*x.mutable_flows()->mutable_flows(), is_own);
  if (x.has_triggers()) {
    keep_only(*x.mutable_triggers()->mutable_triggers(), is_own);
    keep_only(*x.mutable_triggers()->mutable_calendars(), [&](auto& y) {
      return y.product().empty() || has_product(member, y.product());
    });
  }
  if (!x.has_services())
    return;
  for (auto& row : *x.mutable_services()->mutable_services())
    if (!has_product(member, row.spec().run_as().product()))
      row = outline_of(row);
    else if (row.owner() != member.name())
      row = without_secrets(std::move(row));
}

bool is_own_environment(const proto::PersonRow& member,
                        const proto::EnvironmentInfo& x) {
  // Earlier versions recorded only the Unix user.
  return x.member() != 0
           ? x.member() == member.number()
           : has_product(member, x.owner()) && !x.user().empty()
               && (x.user() == member.name() || x.user() == member.account());
}

/// Filters warnings, notes and events, which may quote anybody's failures.
void censor_notes(const proto::PersonRow& member,
                  const std::set<std::string>& services, proto::Reply& x) {
  auto is_own = [&](const proto::Concern& concern) {
    return std::ranges::any_of(member.products(), [&](auto& product) {
      return concern.product() == product
             || concern.hint().ends_with(" --product " + product);
    });
  };
  if (x.has_counts())
    keep_only(*x.mutable_counts()->mutable_concerns(), is_own);
  if (x.has_triggers())
    keep_only(*x.mutable_triggers()->mutable_concerns(), is_own);
  if (x.has_regenerations()) {
    x.mutable_regenerations()->clear_counts();
    keep_only(*x.mutable_regenerations()->mutable_regenerations(),
              [&](auto& row) { return services.contains(row.service()); });
  }
  if (x.has_history())
    keep_only(*x.mutable_history()->mutable_series(), [&](auto& y) {
      constexpr std::string_view prefix = "service:";
      return !y.of().starts_with(prefix)
             || services.contains(y.of().substr(prefix.size()));
    });
  if (x.has_environments())
    keep_only(*x.mutable_environments()->mutable_environments(),
              [&](auto& y) { return is_own_environment(member, y); });
  if (x.has_credentials()) {
    x.mutable_credentials()->clear_credentials();
    x.mutable_credentials()->clear_concerns();
  }
  if (x.has_nodes())
    for (auto& node : *x.mutable_nodes()->mutable_nodes())
      node.clear_notes();
  if (x.has_events())
    keep_only(*x.mutable_events()->mutable_events(),
              [&](auto& event) { return is_visible_to(member, event); });
}

} // namespace

void censor_for_member(const proto::PersonRow& member, proto::Reply& x,
                       const std::set<std::string>& services) {
  censor_tasks(member, x);
  censor_definitions(member, x);
  censor_notes(member, services, x);
  for (auto& object : x.read_files().objects())
    if (auto okay = check_object_access(member, object); !okay) {
      x.Clear();
      return set_error(*x.mutable_error(), okay.error());
    }
}

} // namespace coppice
