// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/followed_trigger.hpp"

#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <map>

namespace coppice {

namespace {

bool has_due_times(const proto::Schedule& x) {
  return !x.cron().empty() || x.has_every() || !x.at().empty();
}

followed_trigger make_daily_trigger(const std::string& flow) {
  followed_trigger out;
  out.trigger.set_name(flow);
  out.trigger.set_flow(flow);
  out.trigger.mutable_schedule()->add_cron("@daily");
  out.is_synthetic = true;
  return out;
}

} // namespace

result<followed_trigger>
choose_trigger(const std::string& flow,
               const std::vector<proto::Trigger>& triggers,
               const std::string& named) {
  std::map<std::string, const proto::Trigger*> starters;
  std::vector<std::string> timed;
  for (auto& x : triggers) {
    if (x.flow() != flow)
      continue;
    starters.emplace(x.name(), &x);
    if (has_due_times(x.schedule()))
      timed.push_back(x.name());
  }
  auto has_own = starters.contains(flow);
  auto name = named;
  if (name.empty()) {
    if (timed.empty() && !has_own)
      return make_daily_trigger(flow);
    if (timed.empty() || (has_own && has_due_times(starters[flow]->schedule())))
      name = flow;
    else if (timed.size() == 1)
      name = timed.front();
    else
      return error{ec::invalid_argument,
                   std::to_string(timed.size()) + " triggers start " + flow
                     + "; choose one with --trigger: " + join(timed, ", ")};
  }
  if (!starters.contains(name))
    return error{ec::invalid_argument,
                 "--trigger: no trigger " + in_quotes(name) + " starts " + flow
                   + (timed.empty() ? "" : "; use " + join(timed, ", "))};
  std::erase(timed, name);
  return followed_trigger{*starters[name], false, !has_own, std::move(timed)};
}

} // namespace coppice
