// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/service_verbs.hpp"
#include "apps/render/text.hpp"
#include "runtime/health/regeneration/regeneration_targets.hpp"
#include "runtime/service/deploy_progress.hpp"
#include "runtime/service/service_settings.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <utility>

namespace coppice {

namespace {

/// A service change that the cluster has accepted and `--wait` is following.
struct awaited_service {
  proto::ServiceRow row;
  /// The last progress that was printed.
  std::string last_printed{};
  /// The last time at which all instances looked healthy.
  std::chrono::steady_clock::time_point last_healthy_at
    = std::chrono::steady_clock::now();
};

/// Prints the progress of a change if it is new, and returns its state.
deploy_progress::state_type
print_deploy_progress(context& ctx, awaited_service& x,
                      const std::vector<proto::ServiceRow>& all) {
  auto& name = x.row.spec().name();
  auto now = progress_of(x.row, find_service(all, name));
  auto time = std::chrono::steady_clock::now();
  if (!now.has_unhealthy_instance)
    x.last_healthy_at = time;
  else if (time > x.last_healthy_at + unhealthy_timeout_of(x.row.spec()))
    now.state = deploy_progress::state_type::failed;
  if (now.state == deploy_progress::state_type::failed)
    ctx.complain(name + ": " + now.text);
  else if (std::exchange(x.last_printed, now.text) != now.text)
    ctx.out << printable(name + ": " + now.text) << std::endl;
  return now.state;
}

exit_code await_services(context& ctx, std::vector<awaited_service> xs) {
  auto code = exit_code::success;
  uint64_t known = 0;
  std::vector<proto::ServiceRow> all;
  while (!xs.empty()) {
    proto::Request request;
    request.mutable_services()->set_known(known);
    request.mutable_services()->set_wait_ms(1'000);
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    auto& rows = reply.services().services();
    if (reply.services().version() != known)
      all.assign(rows.begin(), rows.end());
    known = reply.services().version();
    for (auto i = xs.begin(); i != xs.end();) {
      auto state = print_deploy_progress(ctx, *i, all);
      if (state == deploy_progress::state_type::failed)
        code = exit_code::work_failed;
      i = state == deploy_progress::state_type::under_way ? i + 1 : xs.erase(i);
    }
  }
  return code;
}

cli_result<proto::ServiceRow>
request_service_change(context& ctx, const proto::ServiceRequest& x) {
  proto::Request request;
  *request.mutable_service() = x;
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (auto& text = reply.service().warning(); !text.empty())
    ctx.complain("warning: " + text);
  return reply.service().service();
}

/// Makes *out* apply the spec that a rollback returns to. This is idempotent,
/// unlike a request to go back by one revision.
/// @returns A description of the rollback for the user, or `conflict`.
result<std::string> plan_rollback(const proto::ServiceRow& x,
                                  proto::ServiceRequest& out) {
  if (x.has_failed()) {
    *out.mutable_apply() = x.spec();
    return "stays at revision " + std::to_string(x.revision())
           + ", to which it was already rolled back automatically";
  }
  auto& to = x.deploy().has_good() ? x.deploy().good() : x.previous();
  if (to.revision() == 0
      || google::protobuf::util::MessageDifferencer::Equals(to.spec(),
                                                            x.spec()))
    return error{ec::conflict, "service " + x.spec().name()
                                 + " has no earlier settings to roll back to"};
  *out.mutable_apply() = to.spec();
  return "returns to the settings of revision " + std::to_string(to.revision());
}

/// Builds the request for `restart` or `rollback`, which depend on the
/// service's current state.
/// @returns A description for the user.
cli_result<std::string> plan_revision(context& ctx, const std::string& verb,
                                      const std::string& name,
                                      proto::ServiceRequest& out) {
  auto row = COPPICE_TRY(fetch_service(ctx, name));
  if (verb == "restart") {
    out.set_restart(name);
    out.set_revision(row.revision());
    return "will restart";
  }
  auto plan = plan_rollback(row, out);
  if (plan)
    return plan.value();
  ctx.complain(plan.error().message);
  return exit_code::refused;
}

} // namespace

exit_code apply_services(context& ctx,
                         const std::vector<proto::ServiceSpec>& xs,
                         bool waits) {
  auto worst = exit_code::success;
  std::vector<awaited_service> applied;
  for (auto& spec : xs) {
    proto::ServiceRequest x;
    *x.mutable_apply() = spec;
    if (auto row = request_service_change(ctx, x)) {
      ctx.out << spec.name() << " is applied"
              << (row.value().stopped() ? ", and stays stopped" : "")
              << std::endl;
      applied.push_back({std::move(row.value())});
    } else {
      worst = row.error();
    }
    if (worst == exit_code::no_cluster)
      return worst;
  }
  auto ended = waits ? await_services(ctx, std::move(applied)) : worst;
  return worst == exit_code::success ? ended : worst;
}

exit_code change_service(context& ctx, const service_order& order) {
  const auto& [verb, name, waits, afresh] = order;
  proto::ServiceRequest x;
  auto done = "will " + verb;
  if (verb == "remove") {
    x.set_remove(name);
    done = "will be stopped";
  } else if (verb == "move") {
    x.set_move(name);
    x.set_afresh(afresh);
  } else if (verb == "kill") {
    x.set_kill(name);
    done = "will be killed";
  } else if (verb == "stop") {
    x.set_stop(name);
  } else if (verb == "start") {
    x.set_start(name);
  } else {
    done = COPPICE_TRY(plan_revision(ctx, verb, name, x));
  }
  auto row = COPPICE_TRY(request_service_change(ctx, x));
  ctx.out << printable(name + ' ' + done)
          << (waits ? "" : "; 'coppice service list' shows the progress")
          << std::endl;
  if (!waits)
    return exit_code::success;
  return await_services(ctx, {{std::move(row)}});
}

} // namespace coppice
