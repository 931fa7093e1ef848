// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/named_request.hpp"

#include "runtime/request/scatter.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns the fields of *x* that name tasks.
std::vector<std::string> task_fields(const proto::Request& x) {
  if (x.has_list())
    return {x.list().of(), x.list().after()};
  return x.has_client_lease() ? std::vector<std::string>{} : ids_of(x);
}

/// Returns the field at index *place* of `task_fields`.
std::string& task_field(proto::Request& x, int place) {
  switch (x.kind_case()) {
    case proto::Request::kGet:
      return *x.mutable_get()->mutable_ids(place);
    case proto::Request::kCancel:
      return *x.mutable_cancel()->mutable_ids(place);
    case proto::Request::kRetry:
      return *x.mutable_retry()->mutable_ids(place);
    case proto::Request::kHold:
      return *x.mutable_hold()->mutable_ids(place);
    case proto::Request::kRetryLatest:
      return *x.mutable_retry_latest()->mutable_id();
    case proto::Request::kChange:
      return *x.mutable_change()->mutable_id();
    case proto::Request::kExplain:
      return *x.mutable_explain()->mutable_id();
    case proto::Request::kSeries:
      return *x.mutable_series()->mutable_id();
    case proto::Request::kFolder:
      return *x.mutable_folder()->mutable_id();
    case proto::Request::kRegenerateTask:
      return *x.mutable_regenerate_task()->mutable_id();
    case proto::Request::kOutputs:
      return *x.mutable_outputs()->mutable_id();
    case proto::Request::kLog:
      return *x.mutable_log()->mutable_id();
    default:
      return place == 0 ? *x.mutable_list()->mutable_of()
                        : *x.mutable_list()->mutable_after();
  }
}

/// Returns whether the reply to *x* reports errors separately for each task.
bool has_items(const proto::Request& x) {
  return x.has_get() || x.has_cancel() || x.has_retry() || x.has_hold();
}

} // namespace

bool has_task_paths(const proto::Request& x) {
  return std::ranges::any_of(task_fields(x), [](const std::string& text) {
    return text.find('/') != std::string::npos;
  });
}

named_request::named_request(proto::Request x)
  : request_(std::move(x)),
    finder_(task_fields(request_), request_.stale()) {
  // nop
}

std::optional<proto::Reply> named_request::on_reply(const proto::Reply& x) {
  if (x.has_error())
    return x;
  auto is_last = finder_.is_done();
  if (!is_last)
    finder_.on_reply(x);
  if (!finder_.is_done())
    return std::nullopt;
  // An unresolved path stays in the request, so that the reply has an item for
  // it.
  auto out = is_last ? x : proto::Reply{};
  auto place = 0;
  for (auto& id : finder_.found()) {
    if (id)
      task_field(request_, place) = id.value();
    else if (is_last || !has_items(request_))
      refuse_item(out, place, id.error());
    ++place;
  }
  if (is_last || out.has_error())
    return out;
  return std::nullopt;
}

} // namespace coppice
