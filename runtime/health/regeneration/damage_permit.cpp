// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/damage_permit.hpp"

#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/health/regeneration/regeneration_targets.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace coppice {

namespace {

const proto::VitalsRequest*
find_vitals_report(const std::string& node, const regeneration_scene& scene) {
  auto i = std::ranges::find(scene.said, node, &proto::VitalsRequest::node);
  return i == scene.said.end() ? nullptr : *i;
}

/// Returns why the manager *other* cannot be relied on while a damaged manager
/// is rebuilt; empty if it can.
std::string why_manager_not_ready(const std::string& other,
                                  const regeneration_scene& scene) {
  auto* said = find_vitals_report(other, scene);
  auto* node = find_node(scene.nodes, other);
  if (!said || !node)
    return "manager " + other + " is not healthy";
  if (!said->damage().empty())
    return "manager " + other + " has damage, too";
  if (said->learns() > 0 || node->regeneration)
    return "manager " + other + " is not ready yet";
  if (said->fetches_chunks())
    return "manager " + other + " is still copying files";
  return {};
}

std::string why_no_permit(const proto::VitalsRequest& x,
                          const regeneration_scene& scene, int64_t now_ms) {
  if (scene.managers.size() < 3)
    return "regenerating a replica needs at least three managers; 'coppice "
           "restore' creates a new cluster from a backup, or from the data "
           "folder of an undamaged manager";
  if (!x.obstacle().empty())
    return x.obstacle();
  constexpr auto day = std::chrono::milliseconds{std::chrono::days{1}};
  auto is_recent = [&](const proto::RegenerationRow& y) {
    return y.cause() == proto::DAMAGE && y.node() == x.node()
           && now_ms - y.ended_ms() < day.count();
  };
  if (std::ranges::count_if(scene.all, is_recent) >= max_permits_per_day)
    return "this manager was already regenerated because of damage "
           + std::to_string(max_permits_per_day)
           + " times within a day; replace its disk";
  for (auto& other : scene.managers)
    if (auto why = other.name == x.node()
                     ? ""
                     : why_manager_not_ready(other.name, scene);
        !why.empty())
      return why;
  return {};
}

} // namespace

std::optional<proto::RegenerationRow>
damage_permit::review(const regeneration_scene& scene,
                      const regeneration_policy& policy, int64_t now_ms) {
  refusals_.clear();
  std::optional<proto::RegenerationRow> out;
  for (auto* x : scene.said) {
    auto* node
      = x->damage().empty() ? nullptr : find_node(scene.nodes, x->node());
    if (!node || node->regeneration)
      continue;
    if (auto why = why_no_permit(*x, scene, now_ms); !why.empty()) {
      refusals_[x->node()] = std::move(why);
      continue;
    }
    out.emplace().set_node(x->node());
    out->set_cause(proto::DAMAGE);
    out->set_reason(clean_utf8(x->damage(), max_regeneration_words));
  }
  if (!out || !may_begin(*out, scene, policy)) {
    pending_check_id_ = 0; // A later permit needs a later check.
    return std::nullopt;
  }
  // State time only grows, so no two leaders use the same id for a check.
  if (pending_check_id_ == 0)
    pending_check_id_ = static_cast<uint64_t>(now_ms) + 1;
  auto has_checked = [&](const known_manager& x) {
    return x.name == out->node()
           || find_vitals_report(x.name, scene)->checked() == pending_check_id_;
  };
  if (!std::ranges::all_of(scene.managers, has_checked))
    return std::nullopt;
  pending_check_id_ = 0;
  return out;
}

std::string damage_permit::refusal(const std::string& node) const {
  auto i = refusals_.find(node);
  return i == refusals_.end() ? std::string{} : i->second;
}

} // namespace coppice
