// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/deploy_progress.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"

#include <algorithm>

namespace coppice {

namespace {

using progress_state = deploy_progress::state_type;

std::string revision_text(uint64_t x) {
  return "revision " + std::to_string(x);
}

deploy_progress progress_of_stop(const proto::ServiceRow& x) {
  for (auto& y : x.places())
    if (!y.warning().empty())
      return {progress_state::under_way, y.warning()};
  auto left = std::ranges::count_if(x.places(),
                                    [](auto& y) { return !y.node().empty(); });
  if (left == 0)
    return {progress_state::done, "stopped"};
  return {progress_state::under_way,
          std::to_string(left) + (left == 1 ? " instance is" : " instances are")
            + " still stopping"};
}

/// Returns what the service waits for at *place*; empty if nothing.
std::string wait_at(const proto::ServiceRow& x,
                    const proto::ServicePlace& place) {
  auto who = "instance " + std::to_string(place.instance());
  if (place.node().empty())
    return who + " waits" + (place.why().empty() ? "" : ": " + place.why());
  auto where = " on node " + place.node();
  auto why = place.why().empty() ? "" : ": " + place.why();
  if (!place.warning().empty()
      && (place.revision() != x.revision() || !is_staying(place)))
    return who + where + ": " + place.warning();
  if (place.status() == proto::SERVICE_FAILED)
    return who + " has failed" + where;
  if (!is_staying(place))
    return who + " is stopping" + where
           + (x.spec().overlap() && x.spec().has_resources()
                  && std::ranges::count(x.places(), place.instance(),
                                        &proto::ServicePlace::instance)
                       == 1
                  && place.instance() < instances_of(x.spec())
                ? " first, because there is no room for both"
                : why);
  if (place.status() == proto::SERVICE_UNHEALTHY)
    return who + where + ": " + place.why();
  if (place.status() != proto::SERVICE_READY)
    return who + " is starting" + where + why;
  if (x.has_deploy() && place.revision() == x.revision() && !place.is_proven())
    return who + " is ready" + where + ", and must stay so for min_healthy";
  return {};
}

deploy_progress progress_of_start(const proto::ServiceRow& x) {
  auto name = revision_text(x.revision());
  auto wanted = instances_of(x.spec());
  uint32_t ready = 0;
  auto has_unhealthy_instance = false;
  std::string waits;
  uint32_t places = 0;
  for (auto& place : x.places()) {
    if (is_scaled_away(x, place))
      continue;
    ++places;
    auto is_current = place.revision() == x.revision();
    // If there is a good revision, the cluster reports the failure after it has
    // rolled back.
    if (((is_current && place.status() == proto::SERVICE_FAILED)
         || place.why() == describe_missing_class(x.spec()))
        && !x.deploy().has_good())
      return {progress_state::failed, name + " failed: " + place.why()};
    if (is_current && place.status() == proto::SERVICE_UNHEALTHY)
      has_unhealthy_instance = !x.deploy().has_good();
    ready += is_current && place.status() == proto::SERVICE_READY ? 1 : 0;
    if (auto text = wait_at(x, place); !text.empty())
      waits = std::move(text);
  }
  auto done = x.has_deploy() ? proven_instances(x) : std::min(ready, wanted);
  auto count = std::to_string(done) + " of " + std::to_string(wanted);
  if (!x.has_deploy() && ready == wanted && waits.empty() && places == wanted)
    return {progress_state::done, name + " runs, " + count + " ready"};
  return {progress_state::under_way,
          name + ", " + count + " done" + (waits.empty() ? "" : "; " + waits),
          has_unhealthy_instance};
}

} // namespace

deploy_progress progress_of(const proto::ServiceRow& changed,
                            const proto::ServiceRow* now) {
  if (changed.removed() && (!now || now->number() != changed.number()))
    return {progress_state::done, "removed"};
  if (changed.removed())
    return {progress_state::under_way, progress_of_stop(*now).text};
  if (!now || now->removed() || now->number() != changed.number())
    return {progress_state::failed, "it was removed in the meantime"};
  if (now->stopped() != changed.stopped())
    return {progress_state::failed, now->stopped()
                                      ? "it was stopped in the meantime"
                                      : "it was started in the meantime"};
  if (now->stopped())
    return progress_of_stop(*now);
  auto name = revision_text(changed.revision());
  if (now->failed().revision() == changed.revision())
    return {progress_state::failed,
            name + " failed, and the service returns to "
              + revision_text(now->revision()) + ": " + now->failed().why()};
  if (now->revision() != changed.revision())
    return {progress_state::failed,
            name + " was replaced by " + revision_text(now->revision())};
  // Checks the counter, because a failed successor soon leaves `places`.
  if (now->failures() > changed.failures() && !changed.deploy().has_good())
    return {progress_state::failed, name + " failed: " + now->last_failure()};
  return progress_of_start(*now);
}

} // namespace coppice
