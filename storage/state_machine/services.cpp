// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the cluster group about services.

#include "runtime/event/event_data.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/service_revisions.hpp"

#include <algorithm>
#include <map>

namespace coppice::state_machine {

namespace {

/// Limited, because whoever follows the services gets all of them at once.
constexpr size_t max_services = 1'000;

constexpr size_t max_why_bytes = size_t{1} << 10;

/// A command, with its context and outcome.
struct service_change {
  context ctx;
  const proto::ServiceCommand& command;
  proto::ServiceOutcome& outcome;
  proto::ServicesHead head;

  void refuse(ec code, std::string why) {
    set_error(*outcome.mutable_error(), code,
              "service " + command.name() + ": " + std::move(why));
  }

  bool has_deploys() const {
    return get_format(ctx.view) >= deploys_format;
  }

  /// Adds an event that triggers can wait for.
  /// @param data Its details, with its name first.
  void tell(const std::string& node, const std::string& text,
            std::initializer_list<std::pair<const char*, std::string>> data) {
    proto::Event event;
    event.set_kind(proto::Event::NOTE);
    event.set_node(node);
    event.set_name(data.begin()->second);
    event.set_text(std::string{
      utf8_prefix("service " + command.name() + text, max_why_bytes)});
    event.set_data(make_event_data(data));
    write_event(ctx, std::move(event));
  }

  /// Answers with a row that stays as it is.
  void keep(proto::ServiceRow row) {
    *outcome.mutable_row() = std::move(row);
  }

  /// Writes the row as the newest one.
  void write(proto::ServiceRow row) {
    if (command.has_applied() && keeps_people(ctx))
      row.set_owner(ctx.effects.by.value_or(""));
    *outcome.mutable_row() = write_service(ctx, head, std::move(row));
  }
};

void create(service_change& x) {
  auto& ctx = x.ctx;
  auto shards = get_shards(ctx.view).size();
  if (x.command.shard() >= shards)
    return x.refuse(ec::invalid_argument,
                    "there is no shard " + std::to_string(x.command.shard())
                      + " for its journal; there are " + std::to_string(shards)
                      + ", counted from 0");
  if (get_services(ctx.view).size() >= max_services)
    return x.refuse(ec::overloaded, "there are " + std::to_string(max_services)
                                      + " services already; remove some");
  proto::ServiceRow row;
  *row.mutable_spec() = x.command.applied();
  x.head.set_last_number(x.head.last_number() + 1);
  row.set_number(x.head.last_number());
  row.set_revision(1);
  row.set_shard(x.command.shard());
  if (x.has_deploys())
    row.mutable_deploy();
  x.write(std::move(row));
}

/// Returns whether running instances can continue with the other spec, before
/// `deploys_format`.
bool is_scaled(proto::ServiceSpec x, const proto::ServiceSpec& y) {
  x.set_instances(y.instances());
  x.set_held(y.held());
  x.set_hold_requests(y.hold_requests());
  x.set_hold_bytes(y.hold_bytes());
  x.set_hold_ms(y.hold_ms());
  return is_same_spec(x, y);
}

/// Returns why a host of *spec* is not free; empty if all are.
std::string taken_host(const table_view& view, const proto::ServiceSpec& spec) {
  if (spec.hosts().empty())
    return {};
  for (auto& other : get_services(view))
    for (auto* y : {&other.spec(), &other.deploy().good().spec()})
      for (auto& host : y->hosts())
        if (y->name() != spec.name() && !other.removed()
            && std::ranges::count(spec.hosts(), host) > 0)
          return "host: " + host + " belongs to service " + y->name();
  return {};
}

void apply_spec(service_change& x, std::optional<proto::ServiceRow> row) {
  auto& spec = x.command.applied();
  if (spec.name() != x.command.name())
    return x.refuse(ec::invalid_argument, "the spec has another name");
  if (auto checked = check_service(spec); !checked)
    return x.refuse(checked.error().code, checked.error().message);
  if (x.has_deploys())
    if (auto why = taken_host(x.ctx.view, spec); !why.empty())
      return x.refuse(ec::conflict, why);
  if (!row)
    return create(x);
  if (row->removed())
    return x.refuse(ec::conflict, "it is being removed; try again when it is "
                                  "gone");
  if (row->spec().form() != spec.form())
    return x.refuse(ec::conflict, "a native service cannot become a process, "
                                  "nor the other way round; remove it first");
  if (is_same_spec(row->spec(), spec)) {
    if (!row->has_failed())
      return x.keep(std::move(*row));
    row->clear_failed();
    return x.write(std::move(*row));
  }
  if (x.has_deploys()) {
    revise(*row, spec);
    return x.write(std::move(*row));
  }
  auto before = row->revision();
  row->set_revision(before + 1);
  if (is_scaled(row->spec(), spec))
    for (auto& place : *row->mutable_places())
      if (place.revision() == before)
        place.set_revision(row->revision());
  *row->mutable_spec() = spec;
  x.write(std::move(*row));
}

void remove(service_change& x, proto::ServiceRow row) {
  if (row.removed())
    return x.keep(std::move(row));
  row.set_removed(true);
  x.write(std::move(row));
}

void stop_or_start(service_change& x, proto::ServiceRow row) {
  if (row.stopped() == x.command.stopped())
    return x.keep(std::move(row));
  row.set_stopped(x.command.stopped());
  x.write(std::move(row));
}

void restart(service_change& x, proto::ServiceRow row) {
  if (row.stopped())
    return x.refuse(ec::conflict,
                    "it is stopped; 'coppice service start' starts it");
  if (row.revision() == x.command.restarted()) {
    redeploy(row);
    return x.write(std::move(row));
  }
  // All instances of the revision that was meant are being replaced.
  if (row.deploy().good().revision() == x.command.restarted()
      || (row.has_deploy() && !row.deploy().has_good()))
    return x.keep(std::move(row));
  x.refuse(ec::conflict, "it was changed in the meantime");
}

void pin_image(service_change& x, proto::ServiceRow row) {
  auto place = std::ranges::find(row.places(), x.command.pinned().epoch(),
                                 &proto::ServicePlace::epoch);
  auto revision = place == row.places().end() ? 0 : place->revision();
  if (revision == 0
      || (revision != row.revision()
          && revision != row.deploy().good().revision()))
    return x.refuse(ec::conflict, "that instance is being replaced");
  auto& spec = revision == row.revision()
                 ? *row.mutable_spec()
                 : *row.mutable_deploy()->mutable_good()->mutable_spec();
  if (spec.runs_in().image().empty() || !spec.runs_in().digest().empty())
    return x.keep(std::move(row));
  spec.mutable_runs_in()->set_digest(x.command.pinned().digest());
  x.write(std::move(row));
}

void conclude(service_change& x, proto::ServiceRow row) {
  auto has_good = row.deploy().has_good();
  if (x.command.based_on() == 0 || !row.has_deploy()
      || (x.command.has_failed() && !has_good))
    return x.refuse(ec::conflict, "no such deploy is under way");
  auto revision = std::to_string(row.revision());
  if (x.command.has_failed()) {
    std::string why{utf8_prefix(x.command.failed(), max_why_bytes)};
    give_up_deploy(row, why, x.ctx.date_ms);
    x.tell({},
           " returns to revision " + std::to_string(row.revision())
             + ", because revision " + revision + " failed: " + why,
           {{"name", "service-deploy-failed"},
            {"service", x.command.name()},
            {"revision", revision},
            {"why", why}});
  } else {
    finish_deploy(row);
    if (has_good)
      x.tell({}, " runs revision " + revision,
             {{"name", "service-deployed"},
              {"service", x.command.name()},
              {"revision", revision}});
  }
  x.write(std::move(row));
}

/// Returns the place that *x* continues, or else the first of its instance.
const proto::ServicePlace* find_place(const proto::ServiceRow& row,
                                      const proto::ServicePlace& x) {
  const proto::ServicePlace* found = nullptr;
  for (auto& place : row.places())
    if (place.instance() == x.instance()
        && (!found || place.epoch() == x.epoch()))
      found = &place;
  return found;
}

/// Returns whether *x* has the same epoch and start of a node as *before*, or a
/// later start that has adopted it.
bool is_kept(const proto::ServicePlace& x, const proto::ServicePlace* before) {
  return before && x.epoch() == before->epoch() && x.node() == before->node()
         && (x.incarnation() == before->incarnation()
             || (before->is_adoptable()
                 && x.incarnation() > before->incarnation()));
}

/// @param most Maximum number of places of one instance.
bool is_sane(const proto::ServiceCommand::Places& xs, int most) {
  std::map<uint32_t, int> seen;
  for (auto& x : xs.places())
    if (x.instance() >= max_service_instances || ++seen[x.instance()] > most
        || x.node().size() > max_node_bytes
        || x.last_node().size() > max_node_bytes
        || x.address().size() > max_service_address_bytes
        || x.why().size() > max_why_bytes)
      return false;
  return true;
}

/// Records the former node and an event if the place has moved to another node.
void note_move(service_change& x, const proto::ServicePlace* from,
               proto::ServicePlace& to) {
  if (!from || to.node().empty() || get_format(x.ctx.view) < events_format)
    return;
  auto& before = from->node().empty() ? from->last_node() : from->node();
  if (before.empty() || before == to.node())
    return;
  to.set_former_node(before);
  x.tell(to.node(), " moves from node " + before + " to node " + to.node(),
         {{"name", "service-moved"},
          {"service", x.command.name()},
          {"instance", std::to_string(to.instance())},
          {"node", to.node()},
          {"from", before}});
}

void note_failure(service_change& x, proto::ServiceRow& row,
                  const proto::ServicePlace& place) {
  row.set_failures(row.failures() + 1);
  row.set_last_failure(place.why());
  if (get_format(x.ctx.view) >= lasting_changes_format) {
    auto& dates = *row.mutable_failed_ms();
    if (row.failing_revision() != place.revision())
      dates.Clear();
    if (dates.size() >= crash_loop_failures)
      dates.erase(dates.begin());
    dates.Add(x.ctx.date_ms);
    row.set_failing_revision(place.revision());
  }
  auto instance = std::to_string(place.instance());
  x.tell(place.node(),
         '/' + instance + " failed on node " + place.node() + ": "
           + place.why(),
         {{"name", "service-failed"},
          {"service", x.command.name()},
          {"instance", instance},
          {"node", place.node()},
          {"why", place.why()}});
}

uint64_t first_revision(const proto::ServiceRow& row,
                        const proto::ServicePlace& x) {
  auto is_good
    = row.deploy().has_good() && x.revision() == row.deploy().good().revision();
  return is_good ? x.revision() : row.revision();
}

void place(service_change& x, proto::ServiceRow row) {
  if (x.command.based_on() == 0
      || !is_sane(x.command.placed(), x.has_deploys() ? 2 : 1))
    return x.refuse(
      ec::invalid_argument,
      "its places violate a limit, or lack the version that they are based on");
  auto before = row;
  *row.mutable_places() = x.command.placed().places();
  for (auto& to : *row.mutable_places()) {
    auto* from = find_place(before, to);
    auto kept = is_kept(to, from);
    if (!kept && to.epoch() != 0)
      return x.refuse(ec::conflict, "instance " + std::to_string(to.instance())
                                      + " is not in epoch "
                                      + std::to_string(to.epoch()));
    if (!kept) {
      x.head.set_version(x.head.version() + 1);
      to.set_epoch(x.head.version());
      to.clear_former_node();
      note_move(x, from, to);
    }
    to.set_revision(kept ? std::min(to.revision(), from->revision())
                         : first_revision(row, to));
    auto stands = kept && to.status() == from->status();
    to.set_changed_ms(stands ? from->changed_ms() : x.ctx.date_ms);
    if (!stands && to.status() == proto::SERVICE_FAILED && x.has_deploys())
      note_failure(x, row, to);
  }
  x.write(std::move(row));
}

void erase(service_change& x, const proto::ServiceRow& row) {
  if (!row.removed() || row.places_size() > 0)
    return x.refuse(ec::conflict,
                    "it still has instances, or its removal was not requested");
  x.head.set_version(x.head.version() + 1);
  put_services_head(x.ctx.view, x.head);
  erase_service(x.ctx.view, row.spec().name());
}

/// Applies the changes that `deploys_format` adds.
void change_deploy(service_change& x, proto::ServiceRow row) {
  if (!x.has_deploys()
      || x.command.change_case() == proto::ServiceCommand::CHANGE_NOT_SET)
    return x.refuse(ec::protocol_violation,
                    "this version does not support the change");
  if (row.removed())
    return x.refuse(ec::conflict, "it is being removed");
  if (x.command.has_stopped())
    return stop_or_start(x, std::move(row));
  if (x.command.has_pinned())
    return pin_image(x, std::move(row));
  if (x.command.has_restarted())
    return restart(x, std::move(row));
  conclude(x, std::move(row));
}

} // namespace

proto::ServiceRow write_service(context ctx, proto::ServicesHead head,
                                proto::ServiceRow row) {
  head.set_version(head.version() + 1);
  row.set_changed(head.version());
  put_services_head(ctx.view, head);
  put_service(ctx.view, row);
  return row;
}

void apply_service(context ctx, const proto::ServiceCommand& command,
                   proto::ServiceOutcome& outcome) {
  service_change x{ctx, command, outcome, get_services_head(ctx.view)};
  // Whoever follows the services is told version 1 while there are none.
  x.head.set_version(std::max<uint64_t>(x.head.version(), 1));
  if (auto checked = check_service_name(command.name()); !checked)
    return set_error(*outcome.mutable_error(), checked.error().code,
                     checked.error().message);
  auto row = get_service(ctx.view, command.name());
  if (command.based_on() != 0 && (!row || row->changed() != command.based_on()))
    return x.refuse(ec::conflict, "it was changed in the meantime");
  if (command.has_applied())
    return apply_spec(x, std::move(row));
  if (!row)
    return x.refuse(ec::not_found, "it does not exist");
  switch (command.change_case()) {
    case proto::ServiceCommand::kRemoved:
      return remove(x, std::move(*row));
    case proto::ServiceCommand::kPlaced:
      return place(x, std::move(*row));
    case proto::ServiceCommand::kErased:
      return erase(x, *row);
    default:
      return change_deploy(x, std::move(*row));
  }
}

} // namespace coppice::state_machine
