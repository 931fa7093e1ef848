// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/service_placer.hpp"

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/ticks.hpp"
#include "planning/format_needs.hpp"
#include "runtime/members/member_rights.hpp"
#include "runtime/os/log.hpp"
#include "runtime/request/wish.hpp"
#include "runtime/service/instance_name.hpp"
#include "runtime/service/service_owners.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/environment.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t max_wait_ms = 10'000;

/// How long the leader of a shard may take to drop part of a journal.
constexpr auto drop_timeout = std::chrono::seconds{30};

constexpr auto proof_timeout = std::chrono::seconds{20};

} // namespace

// -- initialization -----------------------------------------------------------

result<> service_placer_state::init(service_placer_options xs,
                                    std::shared_ptr<const tables> db,
                                    state_replicator_actor log,
                                    api_actor directory) {
  options = std::move(xs);
  store = std::move(db);
  replicator = std::move(log);
  front = std::move(directory);
  planner.emplace(options.hosts, options.retry, now());
  std::vector<node_entry> nodes;
  auto read = store->read(
    [&](const table_view& view, uint64_t) { nodes = get_list_rows(view); });
  if (!read)
    return read.as_failure();
  for (auto& x : nodes)
    planner->hosts.learn(x);
  if (!reload())
    return error{ec::corrupt_store, "the services cannot be read"};
  schedule_tick(self, options.tick);
  loop.start(replicator, options.retry_pause);
  loop.schedule();
  return ok();
}

bool service_placer_state::reload() {
  std::vector<proto::ServiceRow> found;
  auto read = store->read([&](const table_view& view, uint64_t) {
    found = get_services(view);
    version = std::max<uint64_t>(get_services_head(view).version(), 1);
    shards = static_cast<uint32_t>(get_shards(view).size());
  });
  if (!read) {
    // Nodes stop what they are not told of: better not to lead than to guess.
    log::error("{} cannot read the services: {}", name,
               to_string(read.error()));
    self->quit(caf::make_error(caf::sec::runtime_error));
    return false;
  }
  rows = std::move(found);
  return true;
}

void service_placer_state::read_managers() {
  // `reload` handles a failed read.
  std::ignore = store->read([this](const table_view& view, uint64_t) {
    planner->managers.clear();
    for (auto& x : get_managers(view))
      if (!x.removed())
        planner->managers.insert(x.name());
  });
}

bool service_placer_state::has_changed() const {
  auto newest = version;
  auto read = store->read([&](const table_view& view, uint64_t) {
    newest = std::max<uint64_t>(get_services_head(view).version(), 1);
  });
  // `reload` handles a failed read.
  return !read || newest != version;
}

void service_placer_state::add_configured() {

  for (auto& spec : std::exchange(options.configured, {})) {
    if (find(spec.name()))
      continue;
    if (!expect_format(*store, format_needed_by(spec).format)) {
      options.configured.push_back(spec);
      continue;
    }
    log::info("{} creates service {} from the configuration file", name,
              spec.name());
    proto::ServiceRequest x;
    *x.mutable_apply() = spec;
    changes.push_back({std::move(x), {}});
  }
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply> service_placer_state::on_request(proto::Request& x) {
  if (x.has_services())
    return poll(x.services());
  if (x.has_service())
    return change(x);
  return refusal(ec::protocol_violation,
                 "the service placer does not know this request");
}

void service_placer_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows)
    planner->hosts.learn(row);
  loop.schedule();
}

void service_placer_state::on_tick() {
  schedule_tick(self, options.tick);
  planner->hosts.sweep(now());
  planner->reach.sweep(now());
  if (!rows.empty())
    read_managers();
  std::erase_if(failed_drops, [this](auto& x) {
    return x.first <= now() && dropping.erase(x.second) > 0;
  });
  auto is_new = shards == 0 || !options.configured.empty();
  if (is_new && !loop.is_proposing() && reload() && shards > 0)
    add_configured();
  if (!loop.is_proposing() && has_changed() && reload())
    schedule_dispatch();
  loop.schedule();
  auto is_due = [&](auto& x) { return x.until <= now(); };
  if (std::any_of(polls.begin(), polls.end(), is_due))
    schedule_dispatch();
}

void service_placer_state::on_exit() {
  auto gone
    = refusal(ec::not_leader,
              "this manager no longer leads the cluster group; try again");
  for (auto* waiting : {&polls, &asked})
    for (auto& x : std::exchange(*waiting, {}))
      x.answer.deliver(gone);
  for (auto& x : std::exchange(changes, {}))
    if (x.answer.pending())
      x.answer.deliver(gone);
  if (changing.pending())
    changing.deliver(refusal(ec::deadline_exceeded,
                             "this manager no longer leads the cluster group; "
                             "whether the change took effect is unknown"));
}

// -- polls --------------------------------------------------------------------

caf::result<proto::Reply>
service_placer_state::poll(const proto::ServicesRequest& x) {
  if (polls.size() >= options.max_waiting)
    return refusal(
      ec::overloaded,
      "too many clients are waiting for service updates; try again later");
  auto wait = std::chrono::milliseconds{
    std::clamp<int64_t>(x.wait_ms(), 0, max_wait_ms)};
  if (!x.node().empty()) {
    wait = std::min(wait, longest_wait(options.hosts));
    if (planner->hosts.heard(x, now()))
      loop.schedule();
  }
  if (!x.gateway().empty())
    planner->reach.heard(x, now());
  if (x.known() == 0)
    wait = {};
  polls.push_back({x.known(), now() + wait,
                   self->make_response_promise<proto::Reply>(),
                   !x.node().empty()});
  if (wait.count() == 0 || x.known() != version)
    schedule_dispatch();
  return polls.back().answer;
}

void service_placer_state::schedule_dispatch() {
  if (!std::exchange(dispatch_scheduled, true))
    self->send(self, atom::dispatch::value);
}

void service_placer_state::on_dispatch() {
  dispatch_scheduled = false;
  if (!asked.empty())
    return; // Continues once they are answered.
  auto waits = [&](auto& x) { return x.known == version && x.until > now(); };
  auto first = std::partition(polls.begin(), polls.end(), waits);
  if (first == polls.end())
    return;
  asked.assign(std::make_move_iterator(first),
               std::make_move_iterator(polls.end()));
  polls.erase(first, polls.end());
  // An answer renews leases: only a manager that still leads may give it.
  self->request(replicator, proof_timeout, atom::barrier::value)
    .then(
      [this](const proto::Outcome& x) {
        answer_asked(x.has_error() ? std::optional{to_error(x.error())}
                                   : std::nullopt);
      },
      [this](const caf::error& why) {
        answer_asked(to_error(lost_read(why)));
      });
}

void service_placer_state::answer_asked(const std::optional<error>& why) {
  auto faults = planner->hosts.faults(now());
  for (auto& x : std::exchange(asked, {})) {
    auto reply = why ? refusal(*why) : answer_to(x.known);
    if (!why && x.is_from_node)
      reply.mutable_services()->mutable_faults()->Add(faults.begin(),
                                                      faults.end());
    x.answer.deliver(std::move(reply));
  }
  schedule_dispatch();
}

proto::Reply service_placer_state::answer_to(uint64_t known) const {
  proto::Reply reply;
  auto& out = *reply.mutable_services();
  out.set_version(version);
  out.set_lease_ms(options.hosts.lease.count());
  if (known != version)
    out.mutable_services()->Add(rows.begin(), rows.end());
  return reply;
}

// -- changes ------------------------------------------------------------------

caf::result<proto::Reply> service_placer_state::change(proto::Request& x) {
  if (changes.size() >= options.max_waiting)
    return refusal(ec::overloaded,
                   "too many changes of services are waiting; try again later");
  changes.push_back({std::move(*x.mutable_service()),
                     self->make_response_promise<proto::Reply>(),
                     owner_named_by(x.by()), x.role() == proto::MEMBER});
  loop.schedule();
  return changes.back().answer;
}

result<proto::ServiceCommand>
service_placer_state::command_of(const proto::ServiceRequest& x) {
  proto::ServiceCommand out;
  auto service = service_in(x);
  COPPICE_TRY(expect_format(*store, format_needed_by(x.apply()).format));
  if (x.has_apply()) {
    if (auto checked = check_service(x.apply()); !checked)
      return error{checked.error().code, "service " + x.apply().name() + ": "
                                           + checked.error().message};
    if (shards == 0)
      return error{ec::not_leader,
                   "the first shard is being created; try again"};
    out.set_name(x.apply().name());
    out.set_shard(journal_shard(x.apply().name(), shards));
    auto* before = find(x.apply().name());
    *out.mutable_applied()
      = before ? with_known_digest(x.apply(), *before) : x.apply();
    return out;
  }
  auto* row = find(service);
  if (!row)
    return error{ec::not_found, "there is no service " + service
                                  + "; 'coppice service list' lists them"};
  out.set_name(service);
  if (x.has_remove())
    out.set_removed(true);
  else if (x.has_stop() || x.has_start())
    out.set_stopped(x.has_stop());
  else if (is_image_digest(x.pin().digest()))
    *out.mutable_pinned() = x.pin();
  else if (x.has_restart())
    out.set_restarted(x.revision() == 0 ? row->revision() : x.revision());
  if (out.change_case() != proto::ServiceCommand::CHANGE_NOT_SET)
    return out;
  if (!x.has_move() && !x.has_kill())
    return error{ec::protocol_violation,
                 "this version does not support this action"};
  auto moved
    = COPPICE_TRY(parse_instance_name(x.has_kill() ? x.kill() : x.move()));
  auto places = COPPICE_TRY(
    x.has_kill() ? kill_leaving(*row, moved.instance)
                 : planner->move(*row, now(), moved.instance, x.afresh()));
  out.set_based_on(row->changed());
  for (auto& place : places)
    *out.mutable_placed()->add_places() = place;
  return out;
}

bool service_placer_state::must_wait(const proto::ServiceRequest& x) const {
  auto* row = x.has_move() ? find(service_in(x)) : nullptr;
  return row && !planner->hosts.settled(now())
         && !planner->move(*row, now(), {}, true);
}

result<> service_placer_state::admit(const table_view& view,
                                     waiting_change& x) const {
  auto person = get_person(view, x.by);
  auto* row = find(service_in(x.what));
  if (x.what.has_apply())
    adapt_to_owner(person, *x.what.mutable_apply());
  if (!x.is_by_member)
    return ok();
  auto need
    = x.what.has_start() ? named_objects::to_change : named_objects::to_stop;
  COPPICE_TRY(row ? check_service_access(person, need, *row) : ok());
  auto& spec = row && x.what.has_start() ? row->spec() : x.what.apply();
  auto number = find_product(view, spec.run_as().product());
  auto product = number ? get_product(view, *number) : std::nullopt;
  return product
           ? check_member_service(spec, get_services(view), product->limits())
           : ok();
}

void service_placer_state::begin_change() {
  auto x = std::move(changes.front());
  changes.pop_front();
  changing = std::move(x.answer);
  result<> allowed = ok();
  if (auto read = store->read(
        [&](const table_view& view, uint64_t) { allowed = admit(view, x); });
      !read)
    allowed = read.error();
  auto command = allowed ? command_of(x.what) : allowed.error();
  if (!command) {
    answer_change(refusal(command.error()));
    return loop.schedule();
  }
  proto::Command out;
  *out.mutable_service() = std::move(command.value());
  out.set_by(x.by);
  auto* before = x.what.has_apply() || x.what.has_remove()
                   ? find(service_in(x.what))
                   : nullptr;
  auto former
    = before && !x.by.empty() && !is_owner_wanted(before->owner(), x.by)
        ? before->owner()
        : "";
  auto answer = [this, former](const proto::Outcome& outcome) {
    proto::Reply reply;
    auto& said = outcome.service();
    if (outcome.has_error())
      *reply.mutable_error() = outcome.error();
    else if (said.has_error())
      *reply.mutable_error() = said.error();
    else
      *reply.mutable_service()->mutable_service() = said.row();
    if (reply.has_service() && !former.empty())
      reply.mutable_service()->set_warning(
        "service " + said.row().spec().name()
        + (said.row().owner() == former && !said.row().removed()
             ? " belongs to "
             : " belonged to ")
        + former);
    if (reload())
      answer_change(std::move(reply));
    schedule_dispatch();
  };
  loop.propose(std::move(out), answer, [this](const caf::error& why) {
    answer_change(refusal(to_error(unknown_outcome(why))));
  });
}

void service_placer_state::answer_change(proto::Reply reply) {
  // Nobody waits for services from the config file.
  if (changing.pending())
    changing.deliver(std::move(reply));
  else if (reply.has_error())
    log::warn("{} cannot create a service from the configuration file: {}",
              name, reply.error().message());
}

// -- steps --------------------------------------------------------------------

void service_placer_state::on_review() {
  if (!loop.begin())
    return;
  if (!changes.empty() && !must_wait(changes.front().what))
    return begin_change();
  if (auto step = planner->next(rows, dropped, dropping, now()))
    carry_out(*step);
}

void service_placer_state::carry_out(const service_step& x) {
  if (x.kind == service_step::kind_type::drop) {
    dropping.insert(x.service);
    drop_journal(x);
    return loop.schedule();
  }
  proto::Command out;
  *out.mutable_service() = command_for(x);
  auto go_on = [this, x](const proto::Outcome& outcome) {
    auto& why
      = outcome.has_error() ? outcome.error() : outcome.service().error();
    if (why.code() != 0) {
      log::warn(
        "{} could not change where service {} runs, and tries again: {}", name,
        x.service, why.message());
      loop.rest();
    } else {
      for (auto& text : x.notes)
        note(text);
      if (x.kind == service_step::kind_type::erase)
        dropped.erase(x.service);
    }
    reload();
    schedule_dispatch();
  };
  loop.propose(std::move(out), go_on, [](const caf::error&) {});
}

void service_placer_state::drop_journal(const service_step& x) {
  proto::Request out;
  auto& journal = *out.mutable_journal();
  journal.set_shard(x.shard);
  journal.mutable_change()->set_service(x.number);
  journal.mutable_change()->set_drop(true);
  self->request(front, drop_timeout, std::move(out))
    .then([this, x](const proto::Reply& reply) { on_dropped(x, reply); },
          [this, x](const caf::error& why) {
            on_dropped(x, refusal(to_error(unknown_outcome(why))));
          });
}

void service_placer_state::on_dropped(const service_step& x,
                                      const proto::Reply& reply) {
  if (!reply.has_error() && reply.journal().has_head())
    return drop_journal(x); // Only part of it is gone.
  if (!reply.has_error()) {
    dropping.erase(x.service);
    dropped.insert(x.service);
    return loop.schedule();
  }
  log::warn("{} cannot delete the journal of service {}, and tries again: {}",
            name, x.service, reply.error().message());
  failed_drops.emplace_back(now() + options.retry_pause, x.service);
}

void service_placer_state::note(const std::string& text) {
  log::info("{}: {}", name, text);
  proto::Command out;
  out.mutable_note()->set_text(text);
  self->request(replicator, caf::infinite, std::move(out))
    .then([](const proto::Outcome&) { /* nop */ },
          [](const caf::error&) { /* It is only text. */ });
}

const proto::ServiceRow*
service_placer_state::find(const std::string& service) const {
  for (auto& row : rows)
    if (row.spec().name() == service)
      return &row;
  return nullptr;
}

// -- service_placer -----------------------------------------------------------

service_placer_impl::behavior_type
service_placer(observed_pointer<service_placer_impl, service_placer_state> self,
               service_placer_options options,
               std::shared_ptr<const tables> store,
               state_replicator_actor replicator, api_actor front) {
  auto started = self->state.init(std::move(options), std::move(store),
                                  std::move(replicator), std::move(front));
  if (!started) {
    log::error("{} cannot start: {}", self->state.name,
               to_string(started.error()));
    self->quit(caf::make_error(caf::sec::runtime_error));
    return service_placer_impl::behavior_type::make_empty_behavior();
  }

  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](atom::dispatch) { self->state.on_dispatch(); },
    [self](atom::review) { self->state.on_review(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
