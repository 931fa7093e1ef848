// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/names/named_request.hpp"

#include "runtime/refusal.hpp"
#include "runtime/request/scatter.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/task/task_id.hpp"

#include <algorithm>
#include <functional>
#include <set>

namespace coppice {

namespace {

bool is_name_of_task(const std::string& x) {
  return !x.empty() && !parse_task_id(x);
}

/// Gets the place of an item in its request, and a field that names a task.
using task_field_visitor = std::function<void(int, std::string&)>;

void visit_dependencies(proto::SubmitRequest& x, const task_field_visitor& f) {
  for (auto place = 0; place < x.specs_size(); ++place) {
    proto::TaskSpec spec;
    if (!peek_has_dependencies(x.specs(place))
        || !spec.ParseFromString(x.specs(place)))
      continue;
    for_each_dependency(spec, std::bind_front(f, place));
    spec.SerializeToString(x.mutable_specs(place));
  }
}

void visit_task_fields(proto::Request& x, const task_field_visitor& f) {
  auto each = [&](auto* of) {
    for (auto place = 0; auto& id : *of->mutable_ids())
      f(place++, id);
  };
  auto one = [&](auto* of) { f(0, *of->mutable_id()); };
  switch (x.kind_case()) {
    case proto::Request::kGet:
      return each(x.mutable_get());
    case proto::Request::kCancel:
      return each(x.mutable_cancel());
    case proto::Request::kRetry:
      return each(x.mutable_retry());
    case proto::Request::kPreviewRetry:
      return each(x.mutable_preview_retry());
    case proto::Request::kHold:
      return each(x.mutable_hold());
    case proto::Request::kRetryLatest:
      return one(x.mutable_retry_latest());
    case proto::Request::kChange:
      return one(x.mutable_change());
    case proto::Request::kExplain:
      return one(x.mutable_explain());
    case proto::Request::kSeries:
      return one(x.mutable_series());
    case proto::Request::kFolder:
      return one(x.mutable_folder());
    case proto::Request::kCheckpoint:
      return one(x.mutable_checkpoint());
    case proto::Request::kRegenerateTask:
      return one(x.mutable_regenerate_task());
    case proto::Request::kOutputs:
      return one(x.mutable_outputs());
    case proto::Request::kLog:
      return one(x.mutable_log());
    case proto::Request::kList:
      f(0, *x.mutable_list()->mutable_of());
      return f(0, *x.mutable_list()->mutable_after());
    case proto::Request::kSubmit:
      return visit_dependencies(*x.mutable_submit(), f);
    default:
      return;
  }
}

proto::ResolveRequest::Choice choice_for(const proto::Request& x) {
  if (x.has_submit())
    return proto::ResolveRequest::UNFINISHED_OR_NEWEST;
  if (x.has_retry() || x.has_retry_latest() || x.has_preview_retry()
      || x.change().retry())
    return proto::ResolveRequest::UNIQUE;
  return x.has_cancel() || x.has_hold() || x.has_change()
             || x.has_regenerate_task()
           ? proto::ResolveRequest::UNFINISHED
           : proto::ResolveRequest::NEWEST;
}

/// Returns whether the reply to *x* reports errors separately for each task.
bool has_items(const proto::Request& x) {
  return x.has_get() || x.has_cancel() || x.has_retry() || x.has_hold();
}

} // namespace

bool has_task_names(const proto::Request& x) {
  if (x.has_submit())
    return std::ranges::any_of(x.submit().specs(), [](auto& bytes) {
      proto::TaskSpec spec;
      return peek_has_dependencies(bytes) && spec.ParseFromString(bytes)
             && std::ranges::any_of(dependencies_of(spec), is_name_of_task,
                                    &proto::Dependency::id);
    });
  if (x.has_list())
    return is_name_of_task(x.list().of()) || is_name_of_task(x.list().after());
  return x.has_resolve()
         || (!x.has_client_lease() && !x.has_check_token()
             && std::ranges::any_of(ids_of(x), is_name_of_task));
}

named_request::named_request(proto::Request x) : request_(std::move(x)) {
  resolve_.set_stale(request_.stale());
  auto& wanted = *resolve_.mutable_resolve() = request_.resolve();
  if (request_.has_resolve())
    return;
  wanted.set_choice(choice_for(request_));
  std::set<std::string> seen;
  visit_task_fields(request_, [&](int, const std::string& text) {
    if (is_name_of_task(text) && seen.insert(text).second)
      wanted.add_names(text);
  });
}

proto::Request named_request::next() const {
  if (is_resolved_)
    return request_;
  auto out = resolve_;
  out.set_by(request_.by());
  out.set_role(request_.role());
  return out;
}

std::optional<proto::Reply> named_request::on_reply(const proto::Reply& x) {
  if (!is_resolved_)
    return on_resolved(x);
  auto out = x;
  for (auto& [place, why] : refusals_)
    if (place < out.submit().items_size()) {
      auto& refused = *out.mutable_submit()->mutable_items(place);
      if (refused.has_error())
        refused.mutable_error()->set_message("after: " + why.message());
    } else if (!x.has_error()) {
      refuse_item(out, place, to_error(why));
    }
  for (auto& [place, path] : awaited_)
    if (place < out.get().items_size()) {
      auto& item = *out.mutable_get()->mutable_items(place);
      item.clear_error();
      item.mutable_task()->set_id(path);
      item.mutable_task()->set_state(proto::WAITING);
    }
  return out;
}

std::optional<proto::Reply> named_request::on_resolved(const proto::Reply& x) {
  auto& names = resolve_.resolve().names();
  proto::Reply out;
  if (!x.has_error() && x.resolve().items_size() != names.size())
    refuse_item(
      out, 0,
      {ec::protocol_violation, "the node's answer does not match the request"});
  if (x.has_error() || out.has_error() || request_.has_resolve())
    return out.has_error() ? out : x;
  std::map<std::string, const proto::ResolveReply::Item*> found;
  for (auto i = 0; i < names.size(); ++i)
    found.emplace(names[i], &x.resolve().items(i));
  // A name without an id stays in the request, so that the reply has an item
  // for it. But one that means nothing is a mistake in the whole request.
  visit_task_fields(request_, [&](int place, std::string& text) {
    auto known = found.find(text);
    if (known == found.end())
      return;
    auto& item = *known->second;
    auto is_nonsense = code_of(item.error()) == ec::invalid_argument;
    if (item.is_early() && request_.get().wait_ms() > 0)
      awaited_.emplace(place, text);
    if (!item.has_error())
      text = item.id();
    else if (request_.has_submit() || (has_items(request_) && !is_nonsense))
      refusals_.emplace(place, item.error());
    else
      *out.mutable_error() = item.error();
  });
  is_resolved_ = true;
  return out.has_error() ? std::optional{out} : std::nullopt;
}

} // namespace coppice
