// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_tree.hpp"

#include "runtime/os/log.hpp"

#include <utility>

namespace coppice {

node_tree::node_tree(caf::actor_system& sys, proto::TreePart whole,
                     std::chrono::milliseconds stop_timeout,
                     failure_handler on_give_up)
  : sys_(sys),
    stop_timeout_(stop_timeout),
    on_give_up_(on_give_up) {
  supervisor_options options;
  options.name = "the node";
  options.limits
    = {restart_strategy::one_for_one, 20, std::chrono::seconds{60}};
  options.row = std::move(whole);
  options.on_give_up = on_give_up;
  root_ = sys.spawn(supervisor, std::move(options),
                    std::vector<supervised_child>{});
  // The root has no parent. Without this, a node whose root has failed would
  // live on as an empty process.
  root_->attach_functor(std::move(on_give_up));
}

void node_tree::add(const std::string& name, const caf::actor& x,
                    bool has_parts) {
  auto why = start({{name, restart_kind::essential, stop_timeout_},
                    [x]() -> result<caf::actor> { return x; },
                    has_parts});
  if (!why)
    return;
  // The node was told to stop while this part was starting.
  log::info("{} is stopped right after its start: {}", name, why->message);
  caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
}

void node_tree::supervise(const std::string& name, actor_maker make) {
  if (auto why = start(
        {{name, restart_kind::permanent, stop_timeout_}, std::move(make)}))
    on_give_up_(caf::make_error(caf::sec::runtime_error,
                                name + " cannot start: " + why->message));
}

std::optional<error> node_tree::start(supervised_child child) {
  std::optional<error> out;
  caf::scoped_actor self{sys_};
  self->request(root_, caf::infinite, std::move(child))
    .receive([&](const started_child& x) { out = x.why; },
             [](const caf::error&) { /* It has given up, and said so. */ });
  return out;
}

void node_tree::stop(std::vector<std::string> names) {
  caf::scoped_actor self{sys_};
  self->request(root_, caf::infinite, stop_order{std::move(names)})
    .receive([](bool) {}, [](const caf::error&) { /* It has stopped all. */ });
}

} // namespace coppice
