// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/members/member_rights.hpp"

#include "runtime/access/people.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/request/scatter.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/trigger/firing_place.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

enum class member_rule {
  refused,
  /// Allowed; `censor_for_member` removes other people's data from the reply.
  censored,
  reads_tasks,
  stops_tasks,
  changes_tasks,
  /// Depends on the content of the request; see `member_check`.
  by_content,
};

member_rule member_rule_of(proto::Request::KindCase kind) {
  using kinds = proto::Request;
  switch (kind) {
    case kinds::kCaller:
    case kinds::kCounts:
    case kinds::kCredentials:
    case kinds::kEmit:
    case kinds::kEnvironments:
    case kinds::kEvents:
    case kinds::kFlows:
    case kinds::kGet:
    case kinds::kHistory:
    case kinds::kListAction: // Its requests are checked one by one.
    case kinds::kManagers:
    case kinds::kNodes:
    case kinds::kProducts:
    case kinds::kReadFiles:
    case kinds::kRegenerations:
    case kinds::kRemoveEnvironment: // The DIRECTORY checks whose it is.
    case kinds::kRenew:
    case kinds::kResolve: // Its queries are checked one by one.
    case kinds::kServices:
    case kinds::kShards:
    case kinds::kSignIn:
    case kinds::kTaskRegenerations:
    case kinds::kTriggers:
    case kinds::kUsage:
      return member_rule::censored;
    case kinds::kExplain:
    case kinds::kLog:
    case kinds::kOutputs:
    case kinds::kSeries:
      return member_rule::reads_tasks;
    case kinds::kCancel:
    case kinds::kCheckpoint:
    case kinds::kFolder:
    case kinds::kHold:
    case kinds::kRegenerateTask:
    case kinds::kRemoveOutputs:
      return member_rule::stops_tasks;
    case kinds::kPreviewRetry:
    case kinds::kRetry:
    case kinds::kRetryLatest:
      return member_rule::changes_tasks;
    case kinds::kAttach:
    case kinds::kAttachService:
    case kinds::kChange:
    case kinds::kChangeFlows:
    case kinds::kClientLease:
    case kinds::kFindWork:
    case kinds::kFire:
    case kinds::kFirings:
    case kinds::kLeaseTasks:
    case kinds::kList:
    case kinds::kRegenerate:
    case kinds::kService:
    case kinds::kServiceLog:
    case kinds::kStartFlow:
    case kinds::kStoreFiles:
    case kinds::kSubmit:
      return member_rule::by_content;
    default:
      return member_rule::refused;
  }
}

/// Checks one request of a member. Only the first refusal counts.
class member_check {
public:
  explicit member_check(const proto::PersonRow& member) : member_(member) {}

  result<named_objects> run(proto::Request& x) {
    if (x.has_submit())
      check_submit(x.submit());
    else if (x.has_list())
      check_list(*x.mutable_list());
    else if (x.has_change())
      check_change(x.change());
    else if (x.has_attach() || x.has_attach_service())
      check_session(x);
    else if (x.has_lease_tasks())
      check_lease(x.lease_tasks());
    else if (x.has_client_lease())
      check_lease_report(x);
    else if (x.has_change_flows())
      check_definitions(x.change_flows().change());
    else if (x.has_service())
      check_service(x.service());
    else if (x.has_service_log())
      out_.service = x.service_log().service();
    else if (x.has_regenerate())
      check_regeneration(*x.mutable_regenerate()->mutable_target());
    else if (x.has_find_work())
      check_work_query(x.find_work());
    else if (x.has_store_files())
      check_uploader(*x.mutable_store_files()->mutable_uploader());
    else if (x.start_flow().has_flow())
      check_unstored_flow(x.start_flow().flow());
    else // Only one of them is set.
      check_flow(x.start_flow().name() + x.fire().name() + x.firings().name());
    if (!okay_)
      return okay_.error();
    return std::move(out_);
  }

private:
  void keep_first_error(const result<>& x) {
    if (okay_)
      okay_ = x;
  }

  void refuse_if(bool is_wrong, const char* what) {
    if (is_wrong)
      keep_first_error(
        error{ec::forbidden, std::string{"a member cannot "} + what});
  }

  void check_flow(const std::string& name) {
    keep_first_error(check_own_product(member_, product_of_flow(name)));
  }

  /// Checks the files that a spec refers to. Kind and product are not checked
  /// here, but whenever a task is submitted.
  void check_files(const proto::TaskSpec& x) {
    refuse_if(x.has_flow(), "submit a run; apply its flow, and start that");
    std::ranges::move(trees_of(x), std::back_inserter(out_.trees));
    auto inputs = x.exec().files().inputs();
    inputs.MergeFrom(x.exec().runs_in().inputs());
    *inputs.Add() = x.exec().runs_in().setup();
    *inputs.Add() = x.exec().runs_in().archive();
    for (auto& input : inputs)
      refuse_if(!input.job_id().empty(), "name an input by the id of a task");
  }

  void check_submit(const proto::SubmitRequest& x) {
    for (proto::TaskSpec spec; auto& bytes : x.specs())
      if (parse_message(spec, bytes))
        check_files(spec);
  }

  /// Restricts the filters that would reveal the content of other people's
  /// tasks.
  void check_list(proto::ListRequest& x) {
    if (!x.of().empty())
      out_.tasks = {x.of()};
    refuse_if(x.pooled_before() != 0, "list pools");
    refuse_if(x.limited_beside() != 0, "list the runs under limits");
    if (x.flow().empty() && x.trigger().empty() && !x.has_keys()
        && x.parameters().empty() && (x.text().empty() || !x.of().empty()))
      return;
    if (x.product().empty() && member_.products_size() == 1)
      x.set_product(member_.products(0));
    refuse_if(x.product().empty(), "search all products; name one");
    keep_first_error(check_own_product(member_, x.product()));
  }

  void check_work_query(const proto::FindWorkRequest& x) {
    refuse_if(!x.owner().empty() && x.owner() != member_.name(),
              "look for the work of others");
    keep_first_error(check_own_product(member_, x.product()));
  }

  void check_lease(const proto::LeaseTasksRequest& x) {
    refuse_if(x.queue().empty(),
              "lease tasks, except from their own private queues");
    keep_first_error(check_own_product(
      member_, x.product().empty() ? std::string_view{default_product}
                                   : std::string_view{x.product()}));
  }

  void check_lease_report(const proto::Request& x) {
    out_ = {named_objects::to_stop, ids_of(x)};
    if (x.client_lease().has_outputs())
      out_.trees = {x.client_lease().outputs().id()};
  }

  void check_change(const proto::ChangeRequest& x) {
    out_ = {named_objects::to_change, {x.id()}};
    check_files(x.change().values());
  }

  /// Later requests of the session are authenticated by its random name.
  void check_session(const proto::Request& x) {
    out_ = code_targets_of(x);
    out_.tasks_are = named_objects::to_change;
  }

  void check_definitions(const proto::DefinitionCommand& x) {
    auto check_task = [&](const std::string& name, proto::TaskSpec task) {
      check_files(task);
      task.set_product(product_of_flow(name));
      if (!task.kind().empty())
        keep_first_error(check_member_task(member_, task));
    };
    for (auto& flow : x.put()) {
      check_flow(flow.name());
      refuse_if(!flow.trigger().where().empty(), "start triggers on nodes");
      for (auto& job : flow.jobs()) {
        check_task(flow.name(), job.task());
        check_files(job.options());
        if (!job.flow().empty())
          check_flow(job.flow());
      }
    }
    for (auto& calendar : x.put_calendars())
      if (!calendar.product().empty())
        keep_first_error(check_own_product(member_, calendar.product()));
    for (auto& trigger : x.put_triggers()) {
      check_flow(trigger.name());
      refuse_if(is_for_nodes(trigger), "start triggers on nodes");
      check_task(trigger.name(), trigger.task());
      if (!trigger.flow().empty())
        check_flow(trigger.flow());
    }
  }

  /// Also checks a flow that only carries replacements for a stored one.
  void check_unstored_flow(const proto::Flow& x) {
    proto::DefinitionCommand change;
    (*change.add_put() = x).clear_trigger(); // It has no effect.
    check_definitions(change);
  }

  /// Ownership of the service is checked by the SERVICE_PLACER.
  void check_service(const proto::ServiceRequest& x) {
    refuse_if(x.has_pin(), "pin an image");
    refuse_if(x.has_apply() && x.apply().form() != proto::PROCESS_SERVICE,
              "run a service inside the node");
    check_files(task_options_of(x.apply()));
  }

  void check_regeneration(std::string& target) {
    constexpr std::string_view prefix = "service:";
    if (!target.starts_with(prefix))
      target.insert(0, prefix);
    auto name = target.substr(prefix.size());
    out_.tasks_are = named_objects::to_stop;
    out_.service = name.substr(0, name.find('/'));
    refuse_if(out_.service.empty() || name.find(':') != std::string::npos,
              "regenerate anything but their own services and tasks");
  }

  void check_uploader(proto::Uploader& x) {
    if (!has_product(member_, x.product()) && !member_.products().empty()
        && (x.product().empty() || x.product() == default_product))
      x.set_product(member_.products(0));
    keep_first_error(check_own_product(member_, x.product()));
  }

  const proto::PersonRow& member_;
  named_objects out_;
  result<> okay_ = ok();
};

/// A task or a service.
struct owned_work {
  std::string what;
  std::string owner;
  std::string product;
  std::string account;
  /// The work runs under its owner's separate uid.
  bool is_apart = false;
};

result<> check_access(const proto::PersonRow& caller, named_objects::need need,
                      const owned_work& x) {
  auto refuse = [&](const std::string& why) {
    return error{ec::forbidden, x.what + why};
  };
  auto is_readable = has_product(caller, x.product);
  if (need == named_objects::to_read && !is_readable)
    return refuse(" is in another product; a member can read only the work of "
                  "their products");
  if (need == named_objects::to_read
      || (need == named_objects::to_run_code && !x.is_apart))
    return ok();
  if (x.owner != caller.name() || x.owner.empty())
    return refuse(" belongs to " + (x.owner.empty() ? "nobody" : x.owner)
                  + (need == named_objects::to_run_code
                       ? "; it runs under their own uid, so only they or an "
                         "admin can do this"
                       : "; a member can do this only to their own work"));
  if ((need == named_objects::to_change && !is_readable)
      || (need != named_objects::to_stop && !x.account.empty()
          && x.account != caller.account()))
    return refuse(" has a product or a Unix account that " + x.owner
                  + " does not have any more; submit or apply it again");
  return ok();
}

} // namespace

result<named_objects> admit_member(const proto::PersonRow& member,
                                   proto::Request& x) {
  if (member.is_revoked())
    return error{ec::forbidden, member.name() + " is revoked"};
  switch (member_rule_of(x.kind_case())) {
    case member_rule::censored:
      return named_objects{};
    case member_rule::reads_tasks:
      return named_objects{named_objects::to_read, ids_of(x)};
    case member_rule::stops_tasks:
      return named_objects{x.hold().decision() != proto::TaskAction::UNKNOWN
                               || x.hold().resume()
                             ? named_objects::to_decide
                             : named_objects::to_stop,
                           ids_of(x)};
    case member_rule::changes_tasks:
      return named_objects{named_objects::to_change, ids_of(x)};
    case member_rule::by_content:
      return member_check{member}.run(x);
    case member_rule::refused:
      break;
  }
  return error{ec::forbidden, "a member cannot do this; ask an operator"};
}

named_objects code_targets_of(const proto::Request& x) {
  named_objects out{named_objects::to_run_code};
  if (x.has_change() || x.has_retry_latest() || opens_session(x.attach()))
    out.tasks = ids_of(x);
  if (opens_session(x.attach_service()))
    out.service = x.attach_service().service();
  return out;
}

result<> check_task_access(const proto::PersonRow& caller,
                           named_objects::need need, const proto::Task& x,
                           const proto::PersonRow& owner) {
  if (need == named_objects::to_decide) {
    // After a decision, the request may be a repetition.
    auto has_decided = [&](auto& y) {
      return y.by() == caller.name()
             && (y.kind() == proto::TaskAction::APPROVED
                 || y.kind() == proto::TaskAction::REJECTED);
    };
    if (std::ranges::contains(x.approval().approvers(), caller.name())
        || (!x.paused() && std::ranges::any_of(x.actions(), has_decided)))
      return ok();
    auto okay = check_task_access(caller, named_objects::to_stop, x, owner);
    if (!okay && (x.has_jobs() || !x.parent().empty()))
      return error{okay.error().code,
                   okay.error().message
                     + ", or to a job that waits for their approval"};
    return okay;
  }
  auto is_start_by_caller = [&](auto& y) {
    return y.kind() == proto::TaskAction::STARTED && y.by() == caller.name();
  };
  if (need == named_objects::to_stop
      && std::ranges::any_of(x.actions(), is_start_by_caller))
    return ok();
  auto& run_as = x.spec().run_as();
  return check_access(caller, need,
                      {"task " + x.id(), x.owner(), x.product(),
                       run_as.account(),
                       runs_apart(owner) || runs_apart(run_as)});
}

result<> check_service_access(const proto::PersonRow& caller,
                              named_objects::need need,
                              const proto::ServiceRow& x) {
  auto& run_as = x.spec().run_as();
  // A deploy that fails returns to the former owner's spec.
  auto& owner = runs_apart(run_as) ? run_as.owner() : x.owner();
  return check_access(caller, need,
                      {"service " + x.spec().name(), owner, run_as.product(),
                       run_as.account(), runs_apart(run_as)});
}

result<> check_object_access(const proto::PersonRow& member,
                             const proto::FileObject& x) {
  // Pages and chunks need no check: only somebody who has the tree or the
  // content can know their hashes.
  auto is_own = [&](auto& product) { return has_product(member, product); };
  if (!is_object_id(x.id(), object_kind::tree) || is_own(x.product())
      || std::ranges::any_of(x.readers(), is_own))
    return ok();
  return error{ec::forbidden, "no product of member " + member.name()
                                + " has stored the files " + x.id()};
}

} // namespace coppice
