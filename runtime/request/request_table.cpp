// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/request_table.hpp"

#include "runtime/group_name.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

namespace {

using R = proto::Request;
using S = request_scope;
using A = request_answerer;
using E = request_effect;
using W = request_role;

constexpr bool barrier = true;
/// Value of the column `barrier`: the leader needs no barrier first.
constexpr bool at_once = false;

// clang-format off
constexpr request_rule table[] = {
  // kind            scope          in the cluster group   in a shard        proof    effect         who
  {R::kSubmit,        S::submit,     A::nobody,             A::job_scheduler, at_once, E::confirmed,  W::op},
  {R::kList,          S::list,       A::nobody,             A::task_tracker,  barrier, E::none,       W::viewer},
  {R::kGet,           S::tasks,      A::nobody,             A::task_tracker,  barrier, E::none,       W::viewer},
  {R::kCancel,        S::tasks,      A::nobody,             A::task_tracker,  at_once, E::confirmed,  W::op},
  {R::kRetry,         S::tasks,      A::nobody,             A::task_tracker,  at_once, E::once,       W::op},
  {R::kRetryLatest,   S::tasks,      A::nobody,             A::task_tracker,  at_once, E::once,       W::op},
  {R::kPreviewRetry,  S::tasks,      A::nobody,             A::task_tracker,  barrier, E::none,       W::op},
  {R::kListAction,    S::here,       A::nobody,             A::nobody,        at_once, E::repeatable, W::op},
  {R::kRecord,        S::cluster,    A::directory,          A::nobody,        at_once, E::once,       W::node},
  {R::kChange,        S::tasks,      A::nobody,             A::task_tracker,  barrier, E::confirmed,  W::op},
  {R::kHold,          S::tasks,      A::nobody,             A::task_tracker,  at_once, E::confirmed,  W::op},
  {R::kExplain,       S::tasks,      A::nobody,             A::job_scheduler, barrier, E::none,       W::viewer},
  {R::kLog,           S::tasks,      A::nobody,             A::task_tracker,  barrier, E::none,       W::viewer},
  {R::kFolder,        S::tasks,      A::nobody,             A::task_tracker,  at_once, E::none,       W::op},
  {R::kSeries,        S::tasks,      A::nobody,             A::task_tracker,  at_once, E::none,       W::viewer},
  {R::kAttach,        S::tasks,      A::nobody,             A::task_tracker,  at_once, E::repeatable, W::op},
  {R::kRegenerateTask, S::tasks,     A::nobody,             A::task_tracker,  barrier, E::repeatable, W::op},
  {R::kTaskRegenerations, S::everywhere, A::nobody,         A::task_tracker,  barrier, E::none,       W::viewer},
  {R::kLeaseTasks,    S::lease,      A::nobody,             A::client_desk,   at_once, E::confirmed,  W::op},
  {R::kClientLease,   S::tasks,      A::nobody,             A::client_desk,   at_once, E::confirmed,  W::op},
  {R::kNodes,         S::everywhere, A::information_centre, A::job_scheduler, barrier, E::none,       W::viewer},
  {R::kCounts,        S::everywhere, A::nobody,             A::job_scheduler, barrier, E::none,       W::viewer},
  {R::kUsage,         S::everywhere, A::nobody,             A::task_tracker,  barrier, E::none,       W::viewer},
  {R::kDemand,        S::everywhere, A::nobody,             A::job_scheduler, at_once, E::none,       W::node},
  {R::kRelease,       S::everywhere, A::information_centre, A::job_scheduler, barrier, E::repeatable, W::op},
  {R::kDrain,         S::cluster,    A::information_centre, A::nobody,        barrier, E::repeatable, W::op},
  {R::kForgetNode,    S::cluster,    A::information_centre, A::nobody,        barrier, E::repeatable, W::admin},
  {R::kManagers,      S::group,      A::replicator,         A::replicator,    at_once, E::none,       W::viewer},
  {R::kManager,       S::group,      A::replicator,         A::replicator,    at_once, E::repeatable, W::admin},
  {R::kBackup,        S::group,      A::replicator,         A::replicator,    at_once, E::none,       W::admin},
  {R::kProducts,      S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kBind,          S::cluster,    A::directory,          A::nobody,        at_once, E::confirmed,  W::admin},
  {R::kLimits,        S::cluster,    A::directory,          A::nobody,        at_once, E::confirmed,  W::admin},
  {R::kEvents,        S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kTokens,        S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::admin},
  {R::kToken,         S::cluster,    A::directory,          A::nobody,        at_once, E::repeatable, W::admin},
  {R::kPeople,        S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::admin},
  {R::kCaller,        S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kPerson,        S::cluster,    A::directory,          A::nobody,        at_once, E::repeatable, W::admin},
  {R::kCheckToken,    S::tasks,      A::nobody,             A::task_tracker,  at_once, E::none,       W::node},
  {R::kServices,      S::cluster,    A::service_placer,     A::nobody,        at_once, E::none,       W::viewer},
  {R::kService,       S::cluster,    A::service_placer,     A::nobody,        at_once, E::repeatable, W::op},
  {R::kJournal,       S::shard,      A::nobody,             A::service_store, at_once, E::repeatable, W::node},
  {R::kRegenerate,    S::cluster,    A::regenerator,        A::nobody,        at_once, E::once,       W::op},
  {R::kRegenerations, S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kVitals,        S::cluster,    A::regenerator,        A::nobody,        at_once, E::none,       W::node},
  {R::kHistory,       S::cluster,    A::regenerator,        A::nobody,        at_once, E::none,       W::viewer},
  {R::kTree,          S::node,       A::information_centre, A::nobody,        barrier, E::none,       W::viewer},
  {R::kPart,          S::node,       A::information_centre, A::nobody,        barrier, E::once,       W::admin},
  {R::kServiceLog,    S::cluster,    A::information_centre, A::nobody,        at_once, E::none,       W::viewer},
  {R::kAttachService, S::cluster,    A::information_centre, A::nobody,        at_once, E::repeatable, W::op},
  {R::kNodeTasks,     S::cluster,    A::information_centre, A::nobody,        at_once, E::none,       W::viewer},
  {R::kEnvironments,  S::cluster,    A::information_centre, A::nobody,        at_once, E::none,       W::viewer},
  {R::kRemoveEnvironment, S::cluster, A::information_centre, A::nobody,       at_once, E::repeatable, W::op},
  {R::kStopNode,      S::cluster,    A::information_centre, A::nobody,        barrier, E::once,       W::admin},
  {R::kFlows,         S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kChangeFlows,   S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable, W::op},
  {R::kTriggers,      S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::none,       W::viewer},
  {R::kFire,          S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::confirmed,  W::op},
  {R::kFirings,       S::cluster,    A::trigger_scheduler,  A::nobody,        barrier, E::none,       W::viewer},
  {R::kEmit,          S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::confirmed,  W::op},
  {R::kEnded,         S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable, W::node},
  {R::kFollow,        S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable, W::node},
  {R::kMirror,        S::cluster,    A::trigger_scheduler,  A::nobody,        at_once, E::repeatable, W::node},
  {R::kStartFlow,     S::flow,       A::nobody,             A::nobody,        at_once, E::confirmed,  W::op},
  {R::kInvite,        S::here,       A::nobody,             A::nobody,        at_once, E::repeatable, W::admin},
  {R::kInvited,       S::cluster,    A::directory,          A::nobody,        at_once, E::repeatable, W::node},
  {R::kSignIn,        S::cluster,    A::directory,          A::nobody,        barrier, E::confirmed,  W::viewer},
  {R::kCredentials,   S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kTrust,         S::cluster,    A::directory,          A::nobody,        barrier, E::once,       W::admin},
  {R::kRenew,         S::cluster,    A::directory,          A::nobody,        barrier, E::none,       W::viewer},
  {R::kCheckIn,       S::cluster,    A::directory,          A::nobody,        at_once, E::none,       W::node},
  {R::kFoundFiles,    S::cluster,    A::replicator,         A::nobody,        at_once, E::confirmed,  W::node},
  {R::kStoreFiles,    S::files,      A::nobody,             A::file_desk,     at_once, E::confirmed,  W::op},
  {R::kReadFiles,     S::files,      A::nobody,             A::file_desk,     barrier, E::none,       W::viewer},
  {R::kSweepFiles,    S::files,      A::nobody,             A::file_desk,     barrier, E::repeatable, W::node},
  {R::kFileMarks,     S::group,      A::file_desk,          A::file_desk,     barrier, E::none,       W::node},
  {R::kAttachFiles,   S::tasks,      A::nobody,             A::file_desk,     at_once, E::confirmed,  W::node},
  {R::kOutputs,       S::tasks,      A::nobody,             A::file_desk,     barrier, E::none,       W::viewer},
  {R::kRemoveOutputs, S::tasks,      A::nobody,             A::file_desk,     at_once, E::confirmed,  W::op},
  {R::kCheckChange,   S::tasks,      A::nobody,             A::file_desk,     barrier, E::none,       W::node},
  {R::kMatchInputs,   S::tasks,      A::nobody,             A::file_desk,     barrier, E::none,       W::node},
  {R::kFindWork,      S::everywhere, A::nobody,             A::file_desk,     barrier, E::none,       W::op},
  {R::kCheckpoint,    S::tasks,      A::nobody,             A::file_desk,     barrier, E::none,       W::op},
  {R::kChunks,        S::here,       A::nobody,             A::nobody,        at_once, E::repeatable, W::node},
  {R::kResolve,       S::here,       A::nobody,             A::nobody,        at_once, E::none,       W::viewer},
  {R::kShards,        S::here,       A::nobody,             A::nobody,        at_once, E::none,       W::viewer},
  {R::kStop,          S::here,       A::nobody,             A::nobody,        at_once, E::once,       W::admin},
};
// clang-format on

constexpr request_rule unknown;

} // namespace

const request_rule& rule_of(proto::Request::KindCase kind) noexcept {
  auto i = std::ranges::find(table, kind, &request_rule::kind);
  return i != std::end(table) ? *i : unknown;
}

request_answerer answerer_in(std::string_view group, const request_rule& x) {
  if (group == cluster_group)
    return x.in_cluster;
  auto is_there = group == files_group
                    ? x.scope == S::files || x.in_shard == A::replicator
                    : x.scope != S::files;
  return is_there ? x.in_shard : A::nobody;
}

} // namespace coppice
