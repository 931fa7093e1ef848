// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/due_run.hpp"

#include "planning/run_owners.hpp"
#include "runtime/access/people.hpp"
#include "runtime/refusal.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <chrono>

namespace coppice {

namespace {

constexpr auto min_within = std::chrono::milliseconds{1'000};

} // namespace

run_fate fate_in(const proto::Reply& reply, size_t place) {
  auto& items = reply.submit().items();
  if (place >= static_cast<size_t>(items.size()))
    return {run_fate::refused, reply.has_error()
                                 ? reply.error().message()
                                 : "the answer to its start was incomplete"};
  auto& why = items[static_cast<int>(place)].error();
  if (why.code() == 0)
    return {};
  auto is_own
    = code_of(why) == ec::invalid_argument || code_of(why) == ec::forbidden;
  return {is_own ? run_fate::failed_for_good : run_fate::refused,
          why.message()};
}

void add_outcomes(const proto::Reply& x, const std::vector<int>& places,
                  proto::SubmitReply& all) {
  for (size_t i = 0; i < places.size(); ++i) {
    auto outcome = fate_in(x, i);
    if (outcome.what == run_fate::started)
      continue;
    auto& why = *all.mutable_items(places[i])->mutable_error();
    why.set_code(static_cast<uint32_t>(outcome.what == run_fate::failed_for_good
                                         ? ec::invalid_argument
                                         : ec::overloaded));
    why.set_message(outcome.why);
  }
}

bool trigger_plan::add(due_run x) {
  if (!room_.take(x.spec.size()))
    return false;
  runs.push_back(std::move(x));
  return true;
}

const proto::Flow* flow_cache::operator()(const std::string& name) {
  auto known = flows_.find(name);
  if (known == flows_.end())
    known
      = flows_.emplace(name, get_definition(view_, definition_kind::flow, name))
          .first;
  return known->second ? &known->second->flow() : nullptr;
}

result<> make_run(const proto::Trigger& x, flow_cache& flows,
                  const std::string& event, due_run& out) {
  auto spec = make_firing(x, out.due, std::ref(flows), event);
  if (!spec) {
    // The hint to add `-p` does not apply, as a trigger has no command line.
    auto& text = spec.error().message;
    if (auto hint = text.find(": add -p "); hint != std::string::npos)
      text.replace(hint, std::string::npos,
                   "; set it in 'with', or give it a default");
    return spec.error();
  }
  auto& run = *spec.value().mutable_flow();
  if (auto row = get_trigger(flows.view(), x.name()))
    out.owner = row->owner();
  COPPICE_TRY(
    check_flow_owners(out.owner, authors_of(flows.view(), x),
                      runs_apart(get_person(flows.view(), out.owner))));
  run.set_trigger(x.name());
  run.set_overlap(x.schedule().overlap());
  // The run gets the rest of `within`, but at least enough to reach a free
  // node.
  if (auto within = to_milliseconds(x.schedule().within());
      within.count() > 0) {
    auto late = std::chrono::seconds{std::max<int64_t>(out.late_s, 0)};
    *run.mutable_within() = to_proto(std::max(within - late, min_within));
  }
  spec.value().set_idempotency_key(out.key);
  out.spec = spec.value().SerializeAsString();
  out.is_of_service = !service_of(x).empty();
  return ok();
}

proto::NodeFiring to_firing(const due_run& x, const std::string& node,
                            proto::TaskState state) {
  proto::NodeFiring out;
  out.set_trigger(x.trigger);
  out.set_node(node);
  out.set_key(x.key);
  out.set_due_ms(x.due * 1'000);
  out.set_state(state);
  return out;
}

} // namespace coppice
