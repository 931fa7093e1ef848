// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_table.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

namespace {

using R = proto::Request;
using S = request_scope;
using A = request_answerer;
using E = request_effect;

constexpr bool barrier = true;
constexpr bool at_once = false;

// clang-format off
constexpr request_rule table[] = {
  // kind            scope          in the cluster group   in a shard        proof    effect
  {R::kSubmit,        S::submit,     A::nobody,             A::job_scheduler, at_once, E::confirmed},
  {R::kList,          S::list,       A::nobody,             A::task_tracker,  barrier, E::none},
  {R::kGet,           S::tasks,      A::nobody,             A::task_tracker,  barrier, E::none},
  {R::kCancel,        S::tasks,      A::nobody,             A::task_tracker,  at_once, E::confirmed},
  {R::kRetry,         S::tasks,      A::nobody,             A::task_tracker,  at_once, E::once},
  {R::kRetryLatest,   S::tasks,      A::nobody,             A::task_tracker,  at_once, E::once},
  {R::kHold,          S::tasks,      A::nobody,             A::task_tracker,  at_once, E::confirmed},
  {R::kExplain,       S::tasks,      A::nobody,             A::job_scheduler, barrier, E::none},
  {R::kLog,           S::tasks,      A::nobody,             A::task_tracker,  barrier, E::none},
  {R::kLeaseTasks,    S::lease,      A::nobody,             A::client_desk,   at_once, E::confirmed},
  {R::kClientLease,   S::tasks,      A::nobody,             A::client_desk,   at_once, E::confirmed},
  {R::kNodes,         S::everywhere, A::information_centre, A::job_scheduler, barrier, E::none},
  {R::kCounts,        S::everywhere, A::nobody,             A::task_tracker,  barrier, E::none},
  {R::kRelease,       S::everywhere, A::information_centre, A::job_scheduler, barrier, E::repeatable},
  {R::kDrain,         S::cluster,    A::information_centre, A::nobody,        barrier, E::repeatable},
  {R::kForgetNode,    S::cluster,    A::information_centre, A::nobody,        barrier, E::repeatable},
  {R::kManagers,      S::group,      A::replicator,         A::replicator,    at_once, E::none},
  {R::kManager,       S::group,      A::replicator,         A::replicator,    at_once, E::repeatable},
  {R::kBackup,        S::group,      A::replicator,         A::replicator,    at_once, E::none},
  {R::kProducts,      S::cluster,    A::directory,          A::nobody,        barrier, E::none},
  {R::kBind,          S::cluster,    A::directory,          A::nobody,        at_once, E::confirmed},
  {R::kEvents,        S::cluster,    A::directory,          A::nobody,        barrier, E::none},
  {R::kTokens,        S::cluster,    A::directory,          A::nobody,        barrier, E::none},
  {R::kToken,         S::cluster,    A::directory,          A::nobody,        at_once, E::repeatable},
  {R::kServices,      S::cluster,    A::service_placer,     A::nobody,        at_once, E::none},
  {R::kService,       S::cluster,    A::service_placer,     A::nobody,        at_once, E::repeatable},
  {R::kJournal,       S::shard,      A::nobody,             A::service_store, at_once, E::repeatable},
  {R::kRegenerate,    S::cluster,    A::regenerator,        A::nobody,        at_once, E::once},
  {R::kRegenerations, S::cluster,    A::directory,          A::nobody,        barrier, E::none},
  {R::kVitals,        S::cluster,    A::regenerator,        A::nobody,        at_once, E::none},
  {R::kHistory,       S::cluster,    A::regenerator,        A::nobody,        at_once, E::none},
  {R::kTree,          S::node,       A::information_centre, A::nobody,        barrier, E::none},
  {R::kPart,          S::node,       A::information_centre, A::nobody,        barrier, E::once},
  {R::kServiceLog,    S::cluster,    A::information_centre, A::nobody,        at_once, E::none},
  {R::kNodeTasks,     S::cluster,    A::information_centre, A::nobody,        at_once, E::none},
  {R::kStopNode,       S::cluster,    A::information_centre, A::nobody,        barrier, E::once},
  {R::kFlows,         S::cluster,    A::directory,          A::nobody,        barrier, E::none},
  {R::kChangeFlows,   S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable},
  {R::kTriggers,      S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::none},
  {R::kFire,          S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::confirmed},
  {R::kFirings,       S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::none},
  {R::kEmit,          S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::confirmed},
  {R::kEnded,         S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable},
  {R::kFollow,        S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable},
  {R::kMirror,        S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable},
  {R::kStartFlow,     S::flow,       A::nobody,             A::nobody,        at_once, E::confirmed},
  {R::kShards,        S::here,       A::nobody,             A::nobody,        at_once, E::none},
  {R::kStop,          S::here,       A::nobody,             A::nobody,        at_once, E::once},
};
// clang-format on

constexpr request_rule unknown;

} // namespace

const request_rule& rule_of(proto::Request::KindCase kind) noexcept {
  auto i = std::ranges::find(table, kind, &request_rule::kind);
  return i != std::end(table) ? *i : unknown;
}

} // namespace coppice
