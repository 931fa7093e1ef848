// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/task_pages.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace coppice {

cli_result<proto::Reply> find_tasks(context& ctx, proto::Request request,
                                    size_t limit) {
  proto::Reply out;
  google::protobuf::RepeatedPtrField<proto::Task> found;
  auto& list = *request.mutable_list();
  auto missing = [&] {
    return limit - std::min(limit, static_cast<size_t>(found.size()));
  };
  do {
    list.set_limit(
      static_cast<uint32_t>(std::min<size_t>(missing(), UINT32_MAX)));
    out = COPPICE_TRY(ctx.ask(request));
    for (auto& x : *out.mutable_list()->mutable_tasks())
      *found.Add() = std::move(x);
    list.set_after(out.list().next());
    list.set_after_ms(out.list().next_ms());
  } while (!list.after().empty() && missing() > 0);
  out.mutable_list()->mutable_tasks()->Swap(&found);
  return out;
}

proto::Request unfinished_tasks() {
  proto::Request out;
  for (auto state : {proto::WAITING, proto::LEASED, proto::RUNNING})
    out.mutable_list()->add_states(state);
  return out;
}

} // namespace coppice
