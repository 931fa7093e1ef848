// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/state_monitor.hpp"
#include "runtime/os/log.hpp"

#include <caf/actor_system.hpp>

#include <utility>

namespace coppice {

actor_maker restore_view(caf::actor_system& sys,
                         const std::filesystem::path& dir,
                         state_monitor_options& out) {
  auto opened = cluster_view::open_or_renew(dir);
  if (!opened) {
    log::warn("cannot save the list of nodes, so this node will know no "
              "others after a restart: {}",
              to_string(opened.error()));
    return nullptr;
  }
  auto& x = opened.value();
  if (x.damage)
    log::warn("the list of nodes in {} was damaged and is rebuilt: {}",
              dir.string(), to_string(*x.damage));
  out.saved = std::move(x.saved);
  return [&sys, saver = out.saver,
          view = std::shared_ptr<cluster_view>{std::move(x.view)}] {
    return saver.set(sys.spawn<caf::detached>(cluster_view_saver, view));
  };
}

} // namespace coppice
