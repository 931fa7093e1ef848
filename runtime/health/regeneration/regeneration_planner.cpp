// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_planner.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/health/regeneration/instance_history.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/health/regeneration/regeneration_steps.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

namespace coppice {

namespace {

using vital_list = google::protobuf::RepeatedPtrField<proto::Vital>;

/// Maximum doublings of the cool-down: about a thousand times as long.
constexpr uint32_t most_cool_down_doublings = 10;

/// Share of `every` by which the maximum ages of nodes may differ.
constexpr double age_spread = 0.25;

/// Returns whether a stopped node should come back: it is being regenerated, or
/// was lost in its last regeneration.
bool is_missing(const node_entry& x, const regeneration_scene& scene) {
  if (x.regeneration)
    return true;
  auto last = std::find_if(scene.all.rbegin(), scene.all.rend(), [&](auto& y) {
    return !is_of_service(y) && y.node() == x.start.node;
  });
  return last != scene.all.rend() && last->outcome() == proto::LOST
         && last->incarnation() == x.start.incarnation;
}

/// Names of all workers, and of those that get work.
struct worker_sets {
  std::unordered_set<std::string_view> all;
  std::unordered_set<std::string_view> well;
};

worker_sets find_workers(const regeneration_scene& scene, int64_t date_ms) {
  worker_sets out;
  for (auto& x : scene.nodes) {
    auto card = decode_card(x.card);
    if (!card.worker() || is_written_off(x, card, date_ms)
        || (x.state == node_state::left && !is_missing(x, scene)))
      continue;
    out.all.insert(x.start.node);
    if (x.state == node_state::healthy && !x.regeneration && !x.hold)
      out.well.insert(x.start.node);
  }
  return out;
}

std::optional<proto::NodeCard> card_of(const std::string& node,
                                       const regeneration_scene& scene) {
  for (auto& x : scene.nodes)
    if (x.start.node == node)
      return decode_card(x.card);
  return std::nullopt;
}

result<> keeps_quorum(const std::string& node,
                      const regeneration_scene& scene) {
  auto managers = count_managers(scene.managers, scene.nodes, node);
  if (managers.has_quorum())
    return ok();
  return error{ec::conflict,
               "without " + node + ", only "
                 + std::to_string(managers.others_well) + " of "
                 + std::to_string(managers.all)
                 + " managers would be healthy, which is not a quorum"};
}

bool keeps_capacity(const std::string& node, const worker_sets& workers,
                    const regeneration_policy& policy) {
  if (workers.all.size() <= 1 || !workers.all.contains(node))
    return true;
  auto others_well = workers.well.size() - workers.well.count(node);
  return static_cast<double>(others_well)
         >= policy.capacity_floor * static_cast<double>(workers.all.size());
}

bool is_cut_back(const std::string& node, const regeneration_scene& scene) {
  return std::any_of(scene.all.begin(), scene.all.end(), [&](auto& y) {
    return is_under_way(y) && !is_of_service(y) && y.node() == node;
  });
}

/// Returns whether a service on *node* is being regenerated. One that has
/// already waited long for its turn does not count: it may wait for a day.
bool has_service_under_way(const std::string& node,
                           const regeneration_scene& scene,
                           const regeneration_policy& policy, int64_t now_ms) {
  auto is_stuck = [&](const proto::RegenerationRow& x) {
    return x.phase() == proto::QUIESCE && !x.steps().empty()
           && now_ms - x.steps(0).at_ms() >= policy.cooldown.count();
  };
  return std::any_of(scene.all.begin(), scene.all.end(), [&](auto& y) {
    return is_under_way(y) && is_of_service(y) && y.node() == node
           && !is_stuck(y);
  });
}

/// Returns the state time at which the same target may be regenerated again.
int64_t rest_after(const proto::RegenerationRow& x, uint32_t in_vain,
                   const regeneration_policy& policy) {
  auto doublings = std::min(in_vain, most_cool_down_doublings);
  return x.ended_ms() + policy.cooldown.count() * (int64_t{1} << doublings);
}

/// Returns whether it was back at its limit as soon as that could be noticed:
/// then it starts out worn, and regenerating it again does not help. Growth
/// does not count: that is what regeneration is for.
bool is_born_old(const proto::RegenerationRow& x,
                 const proto::RegenerationRow& before, uint32_t in_vain,
                 const regeneration_policy& policy) {
  if (x.cause() != proto::LIMIT || x.steps().empty())
    return false;
  auto rest = rest_after(before, in_vain, policy) - before.ended_ms();
  return x.steps(0).at_ms() - before.ended_ms() <= rest + rest / 4;
}

/// Past regenerations of one target.
struct record {
  const proto::RegenerationRow* last = nullptr;
  /// How many of the last ones in a row did not help.
  uint32_t in_vain = 0;
};

record record_of(const proto::RegenerationRow& x,
                 const regeneration_scene& scene,
                 const regeneration_policy& policy) {
  record out;
  for (auto& row : scene.all) {
    // A service remains the same target on another node.
    auto same = is_of_service(x) ? row.service() == x.service()
                                     && row.instance() == x.instance()
                                 : same_target(row, x);
    if (!same)
      continue;
    // A success counts only when it has lasted.
    if (out.last && out.last->outcome() == proto::REGENERATED)
      out.in_vain = is_born_old(row, *out.last, out.in_vain, policy)
                      ? out.in_vain + 1
                      : 0;
    if (!is_under_way(row) && row.outcome() != proto::REGENERATED)
      ++out.in_vain;
    out.last = &row;
  }
  // Growth is expected to come back, and a full limit is not.
  if (out.last && out.last->outcome() == proto::REGENERATED
      && x.cause() != proto::LIMIT)
    out.in_vain = 0;
  return out;
}

/// Returns whether a service was last regenerated in vain on *node*, and the
/// node itself has not been regenerated since.
bool is_for_node(const proto::RegenerationRow* last, const std::string& node,
                 const regeneration_scene& scene) {
  if (!last || last->outcome() != proto::NOT_CURED || last->node() != node)
    return false;
  // A limit of the process's own does not depend on its node.
  if (std::ranges::any_of(last->evidence(), [](auto& x) {
        return x.is_gauge() || x.initial() > 0;
      }))
    return false;
  return std::none_of(scene.all.begin(), scene.all.end(), [&](auto& y) {
    return y.number() > last->number() && y.node() == node && !is_of_service(y)
           && y.outcome() == proto::REGENERATED;
  });
}

/// Adds the worn vitals as evidence, with cause and reason.
void set_evidence(proto::RegenerationRow& to, const vital_list& vitals) {
  auto limit_reached = false;
  std::string text;
  for (auto& x : vitals) {
    if (!x.worn() || to.evidence_size() >= max_evidence)
      continue;
    *to.add_evidence() = x;
    limit_reached = limit_reached || x.growth_per_hour() <= 0;
    text += (text.empty() ? "" : "; ") + describe(x);
  }
  to.set_cause(limit_reached ? proto::LIMIT : proto::WEAR);
  to.set_reason(std::string{utf8_prefix(text, max_regeneration_words)});
}

/// Caps a duration that a node reports: it may be anything.
std::chrono::milliseconds to_ms(uint64_t x) {
  constexpr uint64_t most = max_stated_duration.count();
  return std::chrono::milliseconds{std::min(x, most)};
}

/// Omits fractions of a second from minutes, and seconds from days.
std::string for_people(std::chrono::milliseconds x) {
  using namespace std::chrono;
  if (x >= days{1})
    return format_duration(floor<hours>(x));
  return format_duration(x >= minutes{1} ? floor<seconds>(x) : x);
}

bool is_worn(const vital_list& xs) {
  return std::any_of(xs.begin(), xs.end(), [](auto& x) { return x.worn(); });
}

/// Worn parts of one node.
struct worn_parts {
  std::vector<proto::RegenerationRow> services;
  /// The node itself; it is not worn if there is no evidence.
  proto::RegenerationRow node;
};

worn_parts worn_of(const proto::VitalsRequest& said,
                   const regeneration_scene& scene,
                   const regeneration_policy& policy) {
  worn_parts out;
  auto& node = out.node;
  node.set_node(said.node());
  for (auto& x : said.instances()) {
    if (!is_worn(x.vitals()))
      continue;
    proto::RegenerationRow row;
    row.set_node(said.node());
    row.set_service(x.service());
    row.set_instance(x.instance());
    row.set_epoch(x.epoch());
    auto vitals
      = instance_history{row, scene.all}.without_doubtful_growth(x.vitals());
    if (!is_worn(vitals))
      continue;
    set_evidence(row, vitals);
    if (is_urgent(vitals))
      row.set_cause(proto::LIMIT);
    // Regenerating the service did not help, so its node is next.
    if (!is_urgent(vitals)
        && is_for_node(record_of(row, scene, policy).last, said.node(), scene))
      set_evidence(node, vitals_in_node(x));
    else
      out.services.push_back(std::move(row));
  }
  if (is_worn(said.vitals()))
    set_evidence(node, said.vitals());
  return out;
}

/// Returns whether any of its vitals has run out, or soon will have.
bool is_at_limit(const proto::RegenerationRow& x) {
  return x.cause() == proto::LIMIT
         || std::any_of(x.evidence().begin(), x.evidence().end(), [](auto& y) {
              return y.limit() > 0 && y.value() >= full_share * y.limit();
            });
}

/// Returns whether the target of *x* is being regenerated, or was too recently.
bool must_rest(const proto::RegenerationRow& x, const regeneration_scene& scene,
               const regeneration_policy& policy, int64_t now_ms) {
  if (is_of_service(x) && is_urgent(x.evidence())) {
    instance_history past{x, scene.all};
    return past.has_dealt_with(x.epoch())
           || now_ms < past.urgent_from_ms(policy.cooldown);
  }
  auto before = record_of(x, scene, policy);
  return before.last
         && (is_under_way(*before.last)
             || now_ms < rest_after(*before.last, before.in_vain, policy));
}

/// Returns the nodes beyond their maximum age, the most overdue first.
std::vector<proto::RegenerationRow>
old_ones(const regeneration_scene& scene, const regeneration_policy& policy) {
  std::vector<std::pair<int64_t, proto::RegenerationRow>> found;
  for (auto* said : scene.said) {
    auto age = to_ms(said->age_ms());
    auto most = oldest(said->node(), policy);
    if (policy.every.count() <= 0 || age < most)
      continue;
    proto::RegenerationRow row;
    row.set_node(said->node());
    row.set_cause(proto::AGE);
    row.set_reason("it has run for " + for_people(age)
                   + ", and 'regeneration.every' allows " + for_people(most));
    found.emplace_back((most - age).count(), std::move(row));
  }
  std::stable_sort(found.begin(), found.end(),
                   [](auto& x, auto& y) { return x.first < y.first; });
  std::vector<proto::RegenerationRow> out;
  for (auto& [waits, row] : found)
    out.push_back(std::move(row));
  return out;
}

} // namespace

bool daily_hours::contain(int64_t now_ms) const {
  using namespace std::chrono;
  constexpr auto day = milliseconds{24h};
  auto at = milliseconds{now_ms} % day;
  return from <= to ? at >= from && at < to : at >= from || at < to;
}

result<> may_begin(const proto::RegenerationRow& x,
                   const regeneration_scene& scene,
                   const regeneration_policy& policy) {
  if (is_of_service(x))
    return ok();
  auto card = card_of(x.node(), scene);
  if (!card)
    return error{ec::not_found, "there is no node " + x.node()
                                  + "; 'coppice nodes' lists them"};
  auto under_way
    = std::count_if(scene.all.begin(), scene.all.end(), [](auto& y) {
        return is_under_way(y) && !is_of_service(y);
      });
  if (static_cast<size_t>(under_way) >= policy.max_parallel)
    return error{ec::conflict,
                 std::to_string(under_way)
                   + " nodes are being regenerated, and "
                     "regeneration.max_parallel allows no more at once"};
  return card->manager() ? keeps_quorum(x.node(), scene) : ok();
}

std::chrono::milliseconds oldest(std::string_view node,
                                 const regeneration_policy& policy) {
  auto share = static_cast<double>(stable_hash(node) >> 48) / 0x10000;
  auto every = static_cast<double>(policy.every.count());
  return regeneration_policy::ms{
    static_cast<int64_t>(every * (1 - age_spread * share))};
}

std::vector<proto::RegenerationRow>
what_wears(const regeneration_scene& scene, const regeneration_policy& policy,
           const planner_time& now, std::string* held_back) {
  auto is_quiet = policy.quiet && policy.quiet->contain(now.date_ms);
  std::vector<proto::RegenerationRow> out;
  // Found only on demand: there may be thousands of nodes.
  std::optional<worker_sets> workers;
  auto keeps_enough = [&](const std::string& node) {
    if (!workers)
      workers = find_workers(scene, now.date_ms);
    auto keeps = keeps_capacity(node, *workers, policy);
    if (!keeps && held_back && std::ranges::none_of(scene.all, is_under_way))
      *held_back
        = "the regeneration of node " + node
          + " is due, but regeneration.capacity_floor holds it back: "
          + std::to_string(workers->well.size()) + " of "
          + std::to_string(workers->all.size())
          + " workers take tasks ('coppice forget --down' removes dead ones)";
    return keeps;
  };
  auto add = [&](proto::RegenerationRow x) {
    if (is_quiet && !is_at_limit(x))
      return false;
    if (must_rest(x, scene, policy, now.state_ms))
      return false;
    // Everything on a node restarts with it.
    if (is_cut_back(x.node(), scene) || !may_begin(x, scene, policy))
      return false;
    if (!is_of_service(x) && !keeps_enough(x.node()))
      return false;
    out.push_back(std::move(x));
    return true;
  };
  for (auto* said : scene.said) {
    auto worn = worn_of(*said, scene, policy);
    auto is_tried = false;
    for (auto& x : worn.services)
      is_tried = add(std::move(x)) || is_tried;
    // A service that must wait is no reason for its node to wait.
    if (!is_tried && worn.node.evidence_size() > 0
        && !has_service_under_way(said->node(), scene, policy, now.state_ms))
      add(std::move(worn.node));
  }
  for (auto& x : old_ones(scene, policy))
    add(std::move(x));
  return out;
}

} // namespace coppice
