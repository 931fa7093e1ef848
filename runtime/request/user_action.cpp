// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/user_action.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <set>
#include <vector>

namespace coppice {

namespace {

/// Leaves space for an id within the limit for the text of an event.
constexpr size_t max_action_bytes = 900;

std::string verb_of_hold(const proto::HoldRequest& x) {
  return x.decision() == proto::TaskAction::APPROVED   ? "approve job"
         : x.decision() == proto::TaskAction::REJECTED ? "reject job"
         : x.resume()                                  ? "resume task"
                                                       : "pause task";
}

std::string verb_of_retry(const auto& x) {
  if (x.jobs().empty())
    return "retry task";
  return (x.how() == proto::LEAVE_OUT ? "skip " : "rerun ")
         + join(x.jobs(), ", ") + " in run";
}

/// Values are left out, because they may be secrets.
std::string verb_of_change(const proto::ChangeRequest& x) {
  auto options = join(x.change().options(), ", ");
  if (options.empty())
    return x.retry() ? "retry task" : x.now() ? "restart task" : "";
  return "change " + options + (x.retry() ? " and retry task" : " of task");
}

const std::string& started_name(const proto::Request& x) {
  return x.has_fire()                ? x.fire().name()
         : x.start_flow().has_flow() ? x.start_flow().flow().name()
                                     : x.start_flow().name();
}

std::string verb_of_request(const proto::Request& x) {
  switch (x.kind_case()) {
    case proto::Request::kCancel:
      return "cancel task";
    case proto::Request::kRetry:
      return verb_of_retry(x.retry());
    case proto::Request::kRetryLatest:
      return verb_of_retry(x.retry_latest());
    case proto::Request::kHold:
      return verb_of_hold(x.hold());
    case proto::Request::kChange:
      return verb_of_change(x.change());
    case proto::Request::kListAction:
      return !x.list_action().has_as_of_ms() ? ""
             : x.list_action().retries()     ? "retry task"
                                             : "cancel task";
    case proto::Request::kStartFlow:
      return "start flow " + started_name(x);
    case proto::Request::kFire:
      return "start trigger " + started_name(x) + " by hand";
    default:
      return {};
  }
}

/// Returns the tasks that a reply names and does not refuse. A trigger that
/// nodes start has an empty id.
std::vector<std::string> affected_tasks(const proto::Reply& x) {
  std::vector<std::string> out;
  auto add = [&](auto& items) {
    for (auto& item : items)
      if (!item.has_error())
        out.push_back(item.id());
  };
  add(x.cancel().items());
  add(x.retry().items());
  add(x.hold().items());
  if (x.submit().items_size() == 1 && !x.submit().items(0).duplicate())
    add(x.submit().items());
  if (x.has_change())
    out.push_back(x.change().id());
  auto& examples = x.list_action().examples();
  out.insert(out.end(), examples.begin(), examples.end());
  return out;
}

} // namespace

std::optional<user_action> action_of(const proto::Request& x) {
  auto verb = x.by().empty() ? std::string{} : verb_of_request(x);
  if (verb.empty())
    return std::nullopt;
  user_action out{std::string{utf8_prefix(verb, max_action_bytes)}, x.by(),
                  x.command_key()};
  if (x.has_fire() || x.has_start_flow())
    out.product = product_of_flow(started_name(x));
  out.only_sets_options
    = x.has_change() && !x.change().retry() && !x.change().now();
  return out;
}

std::optional<proto::NoteCommand>
note_of_action(const user_action& x, const proto::Reply& reply,
               const std::function<std::string(uint32_t)>& product_name) {
  auto tasks = affected_tasks(reply);
  if (tasks.empty() || (x.only_sets_options && reply.change().what().empty()))
    return std::nullopt;
  proto::NoteCommand out;
  out.set_is_action(true);
  out.set_by(x.by);
  out.set_task(tasks[0]);
  out.set_more(std::max<uint64_t>(tasks.size(), reply.list_action().tasks())
               - 1);
  if (!x.product.empty()) {
    out.set_text(x.text + (tasks[0].empty() ? "" : " as run " + tasks[0]));
    out.add_products(x.product);
    return out;
  }
  out.set_text(x.text + ' ' + tasks[0]);
  if (x.command_key != 0)
    out.set_key(std::to_string(x.command_key) + ' ' + x.text);
  std::set<uint32_t> products;
  for (auto& text : tasks)
    if (auto id = parse_task_id(text);
        id && products.insert(id.value().product).second)
      out.add_products(product_name(id.value().product));
  return out;
}

} // namespace coppice
