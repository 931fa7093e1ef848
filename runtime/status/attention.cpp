// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/status/attention.hpp"

#include "runtime/access/trust_concerns.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/status/manager_concerns.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t day_ms = 24 * int64_t{3'600'000};

/// Nodes that have crashed this often in this time are named.
constexpr auto many_crashes = 3;
constexpr int64_t crash_period_ms = 600'000;

class concerns {
public:
  /// @param about See `Concern`.
  void add(proto::Concern::Weight weight, int64_t since_ms, std::string text,
           std::string hint = {}, std::string about = {}) {
    auto& x = all_.emplace_back();
    x.set_weight(weight);
    x.set_since_ms(since_ms);
    x.set_text(std::move(text));
    x.set_hint(std::move(hint));
    x.set_about(std::move(about));
  }

  void add(proto::Concern x) {
    all_.push_back(std::move(x));
  }

  std::vector<proto::Concern> sorted() && {
    std::stable_sort(all_.begin(), all_.end(), [](auto& x, auto& y) {
      return std::pair{-x.weight(), x.since_ms()}
             < std::pair{-y.weight(), y.since_ms()};
    });
    return std::move(all_);
  }

private:
  std::vector<proto::Concern> all_;
};

/// Returns why *x* is *what* if its notes say so, else just that it is.
std::string words_on(const proto::Node& x, const std::string& what) {
  for (auto& note : x.notes())
    if (auto at = note.find(" is " + what); at != std::string::npos)
      return "node " + x.name()
             + note.substr(at, note.size() - at - note.ends_with('.'));
  return "node " + x.name() + " is " + what;
}

void look_at_groups(const proto::ShardsReply& x, const proto::NodesReply& nodes,
                    concerns& out) {
  if (!x.lost_data().empty())
    out.add(proto::Concern::TROUBLE, 0, x.lost_data(), "coppice restore --help",
            "/v1/shards");
  for (auto& shard : x.shards())
    if (shard.leader().empty() && x.lost_data().empty())
      out.add(proto::Concern::TROUBLE, 0,
              shard.group()
                + " has no leader: nothing in it can change until a majority "
                  "of the managers has elected one",
              "coppice managers --stale", "/v1/shards");
  for (auto& trouble : x.troubles()) {
    auto is_told = std::any_of(nodes.notes().begin(), nodes.notes().end(),
                               [&](const std::string& y) {
                                 return y.find(trouble) != std::string::npos;
                               });
    if (!is_told)
      out.add(proto::Concern::WARNING, 0, trouble);
  }
}

/// The others disconnect from a removed manager, so its node falls silent.
bool is_removed_manager(const cluster_look& x, const proto::Node& node) {
  return node.manager()
         && std::ranges::any_of(x.managers.managers(), [&](auto& y) {
              return y.removed() && y.name() == node.name();
            });
}

/// Names the nodes that seem healthy, but have not reported to a new leader.
void add_missing_reports(const cluster_look& all, concerns& out) {
  std::vector<std::string> names;
  for (auto& x : all.nodes.nodes())
    if (x.is_unreported() && !x.suspected() && x.fleet().empty()
        && !is_removed_manager(all, x))
      names.push_back(x.name());
  if (!names.empty())
    out.add(unknown_concern("the state of these nodes is not known yet, "
                            "because they have not reported to the leader: "
                            + some_names(names)));
}

void look_at_node(const proto::Node& x, concerns& out) {
  auto& state = x.state();
  if (state == "left"
      || (!x.fleet().empty() && (state == "down" || x.suspected())))
    return;
  auto name = "node " + x.name();
  auto about = "/v1/nodes/" + x.name();
  if (state == "down" || x.suspected())
    out.add(proto::Concern::WARNING, x.changed_ms(),
            words_on(x, state == "down" ? state : "suspected"), "coppice nodes",
            about);
  else if (x.quarantined())
    out.add(proto::Concern::WARNING, 0, words_on(x, "quarantined"),
            "coppice release " + x.name(), about);
  else if (x.regeneration() != proto::NO_PHASE)
    out.add(proto::Concern::NOTICE, 0, name + " is being regenerated",
            "coppice regenerations", about);
  else if (x.drained_ms() != 0)
    out.add(proto::Concern::NOTICE, x.drained_ms(),
            name + " is drained: it gets no tasks",
            "coppice release " + x.name(), about);
}

/// Names nodes that crash again and again: their keepers restart them, so they
/// look healthy most of the time.
void look_at_crashes(const cluster_look& x, concerns& out) {
  struct life {
    uint64_t incarnation = 0;
    int crashes = 0;
  };
  std::map<std::string, life> lives;
  for (auto& event : x.events.events()) {
    auto& node = lives[event.node()];
    if (event.kind() == proto::Event::LEFT)
      node.incarnation = 0;
    if (event.kind() == proto::Event::FORGOTTEN)
      node = {};
    if (event.kind() != proto::Event::REGISTERED)
      continue;
    auto before = std::exchange(node.incarnation, event.incarnation());
    auto is_recent = event.at_ms() > x.now_ms - crash_period_ms;
    if (is_recent && before != 0 && before != event.incarnation())
      ++node.crashes;
  }
  for (auto& [name, node] : lives)
    if (node.crashes >= many_crashes)
      out.add(proto::Concern::WARNING, 0,
              "node " + name + " has crashed " + std::to_string(node.crashes)
                + " times in the last 10 minutes",
              "coppice tree " + name, "/v1/nodes/" + name);
}

bool is_well(const proto::ServicePlace& x) {
  return x.status() == proto::SERVICE_READY
         || x.status() == proto::SERVICE_LEAVING;
}

/// Names what users should know about a service, even if all of it answers.
void look_at_revisions(const proto::ServiceRow& x, concerns& out) {
  auto& name = x.spec().name();
  auto add = [&](auto weight, int64_t since_ms, const std::string& text,
                 const char* verb) {
    out.add(weight, since_ms, "service " + name + text,
            std::string{"coppice service "} + verb + ' ' + name,
            "/v1/services/" + name);
  };
  std::set<std::string> told;
  for (auto& place : x.places())
    if (!place.warning().empty() && told.insert(place.warning()).second) {
      auto fails = place.warning() == failing_warning;
      auto can_return = place.revision() == x.revision()
                        && (x.has_previous() || x.deploy().has_good());
      add(proto::Concern::WARNING, 0,
          '/' + std::to_string(place.instance())
            + (fails ? ", revision " + std::to_string(place.revision()) : "")
            + ": " + place.warning(),
          !fails       ? "show"
          : can_return ? "rollback"
                       : "logs");
    }
  if (x.removed())
    return;
  if (x.stopped())
    return add(proto::Concern::NOTICE, 0, " is stopped", "start");
  auto revision = "revision " + std::to_string(x.revision());
  if (x.has_failed())
    add(proto::Concern::WARNING, x.failed().at_ms(),
        " was rolled back to " + revision + ", because revision "
          + std::to_string(x.failed().revision())
          + " failed: " + x.failed().why(),
        "logs");
  if (x.deploy().has_good())
    add(proto::Concern::NOTICE, 0,
        ": " + revision + " is being deployed, "
          + std::to_string(proven_instances(x)) + " of "
          + plural(instances_of(x.spec()), "instance") + " done",
        "show");
}

/// Names a service that keeps crashing, although it may be up at the moment.
void add_crash_loop(const proto::ServiceRow& x, int64_t now_ms, concerns& out) {
  if (x.removed() || x.stopped() || x.failed_ms_size() < crash_loop_failures
      || x.failed_ms(0) < now_ms - crash_period_ms
      || x.failing_revision() != x.revision())
    return;
  auto& name = x.spec().name();
  out.add(proto::Concern::WARNING, 0,
          "service " + name + " has crashed at least "
            + std::to_string(crash_loop_failures)
            + " times in the last 10 minutes",
          "coppice service logs " + name, "/v1/services/" + name);
}

void look_at_service(const proto::ServiceRow& x, concerns& out) {
  look_at_revisions(x, out);
  if (x.removed() || x.stopped())
    return;
  auto& name = x.spec().name();
  std::set<uint32_t> all;
  std::set<uint32_t> well;
  for (auto& place : x.places()) {
    if (is_scaled_away(x, place))
      continue;
    all.insert(place.instance());
    if (is_well(place))
      well.insert(place.instance());
    // Not all can reach it. That may be meant, unless a gateway has tried.
    if (place.status() == proto::SERVICE_READY && !place.why().empty())
      out.add(place.why().ends_with("cannot reach") ? proto::Concern::WARNING
                                                    : proto::Concern::NOTICE,
              0, "service " + name + ": " + place.why(),
              "coppice service show " + name, "/v1/services/" + name);
  }
  auto ready = well.size();
  const proto::ServicePlace* bad = nullptr;
  for (auto& place : x.places())
    if (!well.contains(place.instance()) && !is_scaled_away(x, place)
        && (bad == nullptr || bad->why().empty()))
      bad = &place;
  if (bad == nullptr && ready > 0)
    return;
  auto why = bad == nullptr || bad->why().empty()
               ? bad && bad->node().empty() ? ": no node can run it" : ""
               : ": " + bad->why();
  out.add(ready == 0 ? proto::Concern::TROUBLE : proto::Concern::WARNING,
          bad ? bad->changed_ms() : 0,
          ready == 0 ? "service " + name + " does not answer" + why
                     : "service " + name + ": " + std::to_string(ready) + " of "
                         + plural(all.size(), "instance") + " answer"
                         + (ready == 1 ? "s" : "") + why,
          "coppice service show " + name, "/v1/services/" + name);
}

void look_at_regenerations(const cluster_look& x, concerns& out) {
  auto& rows = x.regenerations.regenerations();
  for (auto& row : rows) {
    if (is_under_way(row) || row.ended_ms() < x.now_ms - day_ms
        || row.outcome() == proto::REGENERATED)
      continue;
    auto is_past = std::any_of(rows.begin(), rows.end(), [&](auto& y) {
      return y.outcome() == proto::REGENERATED && y.ended_ms() > row.ended_ms()
             && describe_target(y) == describe_target(row);
    });
    auto is_forgotten
      = row.outcome() == proto::LOST && !x.nodes.nodes().empty()
        && std::ranges::count(x.nodes.nodes(), row.node(), &proto::Node::name)
             == 0;
    if (is_past || is_forgotten)
      continue;
    out.add(proto::Concern::WARNING, row.ended_ms(),
            "the regeneration of " + describe_target(row) + " failed: "
              + (row.why().empty() ? describe(row.outcome()) : row.why()),
            "coppice regenerations", "/v1/regenerations");
    return; // The latest one is enough.
  }
}

void look_at_work(const cluster_look& x, concerns& out) {
  for (auto& y : x.counts.concerns())
    out.add(y);
  for (auto& item : x.counts.items()) {
    auto name = "of " + item.product() + " (" + item.kind() + ")";
    for (auto& id : item.first())
      if (auto reason = x.reasons.find(id); reason != x.reasons.end())
        out.add(proto::Concern::WARNING, 0,
                "task " + id + " " + name
                  + " is waiting, and other tasks may be too: "
                  + reason->second,
                "coppice explain " + id, "/v1/tasks/" + id);
  }
}

void look_at_workers(const cluster_look& x, concerns& out) {
  // Without a leader nobody knows which workers there are.
  for (auto& shard : x.shards.shards())
    if (shard.leader().empty())
      return;
  auto there = false;
  for (auto& node : x.nodes.nodes()) {
    if (!node.worker() || node.state() != "healthy")
      continue;
    if (node.drained_ms() == 0 && !node.quarantined())
      return;
    there = true;
  }
  // Tasks that wait for one have their own warning.
  if (!there && x.has_fleets)
    return out.add(proto::Concern::NOTICE, 0,
                   "there is no worker until one joins a fleet");
  out.add(proto::Concern::TROUBLE, 0,
          std::string{there ? "all workers are drained or quarantined"
                            : "there is no worker"}
            + ": no task can run and no service can start",
          there ? "coppice nodes" : "coppice node --help");
}

} // namespace

proto::Concern unknown_concern(const std::string& text) {
  proto::Concern out;
  out.set_weight(proto::Concern::WARNING);
  out.set_is_unknown(true);
  out.set_text(text);
  return out;
}

bool is_problem(const proto::Concern& x) {
  return x.weight() != proto::Concern::NOTICE;
}

std::vector<proto::Concern> attention(const cluster_look& x) {
  concerns out;
  look_at_groups(x.shards, x.nodes, out);
  for (auto& y : manager_concerns(x))
    out.add(y);
  add_missing_reports(x, out);
  look_at_workers(x, out);
  for (auto& node : x.nodes.nodes())
    if (!is_removed_manager(x, node))
      look_at_node(node, out);
    else if (node.state() == "down")
      out.add(proto::Concern::NOTICE, 0,
              "node " + node.name() + " is a removed manager",
              "coppice forget " + node.name());
  look_at_crashes(x, out);
  // Each question that nobody could answer repeats a loss of data.
  for (auto& loss = x.shards.lost_data(); auto& note : x.nodes.notes())
    if (loss.empty() || note.find(loss) == std::string::npos)
      out.add(proto::Concern::WARNING, 0, note);
  for (auto& service : x.services) {
    look_at_service(service, out);
    add_crash_loop(service, x.now_ms, out);
  }
  look_at_regenerations(x, out);
  look_at_work(x, out);
  for (auto& others : {x.triggers, x.credentials, plain_concerns(x.nodes)})
    for (auto& y : others)
      out.add(y);
  return std::move(out).sorted();
}

} // namespace coppice
