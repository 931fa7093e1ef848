// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/environments/environment_list.hpp"

#include "runtime/os/log.hpp"
#include "worker/environments/environment_record.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>

namespace coppice {

namespace {

proto::EnvironmentInfo describe_environment(const environment_shelf::entry& x) {
  auto out = read_environment_record(x.folder).info();
  out.set_id(x.hash);
  out.set_size_bytes(x.bytes);
  out.set_used_ms(x.used_ms);
  out.set_in_use(x.is_in_use);
  return out;
}

proto::Reply serve_environments(environment_shelf& shelf,
                                const proto::Request& request) {
  auto all = shelf.list();
  std::ranges::sort(all, std::greater{}, &environment_shelf::entry::used_ms);
  auto& id = request.remove_environment().id();
  proto::Reply reply;
  auto& out = *reply.mutable_environments();
  for (auto& x : all) {
    if (request.has_remove_environment()
        && (id.empty() || !x.hash.starts_with(id)))
      continue;
    *out.add_environments() = describe_environment(x);
    if (!request.has_remove_environment())
      continue;
    log::info("removes the environment {}: a client requested it", x.hash);
    shelf.discard(x.folder);
    break;
  }
  return reply;
}

} // namespace

api_actor::behavior_type
environment_list(api_actor::pointer, std::shared_ptr<environment_shelf> shelf) {
  return {
    [shelf = std::move(shelf)](const proto::Request& x) {
      return serve_environments(*shelf, x);
    },
  };
}

} // namespace coppice
