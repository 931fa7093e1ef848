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
    stop_timeout_(stop_timeout) {
  supervisor_options options;
  options.name = "the node";
  options.limits.strategy = restart_strategy::one_for_all;
  options.limits.intensity = 0;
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
  supervised_child child;
  child.spec.name = name;
  child.spec.shutdown = stop_timeout_;
  child.start = [x]() -> result<caf::actor> { return x; };
  child.has_parts = has_parts;
  caf::scoped_actor self{sys_};
  self->request(root_, caf::infinite, std::move(child))
    .receive(
      [&](const started_child& y) {
        if (!y.why)
          return;
        // The node was told to stop while this part was starting.
        log::info("{} is stopped right after its start: {}", name,
                  y.why->message);
        self->send_exit(x, caf::exit_reason::user_shutdown);
      },
      [](const caf::error&) { /* It has given up, and said so. */ });
}

void node_tree::stop(std::vector<std::string> names) {
  caf::scoped_actor self{sys_};
  self->request(root_, caf::infinite, stop_order{std::move(names)})
    .receive([](bool) {}, [](const caf::error&) { /* It has stopped all. */ });
}

} // namespace coppice
