// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/worker_sessions.hpp"

#include "runtime/health/health_limits.hpp"

namespace coppice {

void worker_sessions::open(const proto::Hello& x, int64_t wall_ms) {
  sessions_[x.node()] = {x.incarnation(), wall_ms};
}

const worker_session* worker_sessions::heard(const worker_key& who,
                                             int64_t wall_ms) {
  auto* known = find(who);
  if (known)
    sessions_.at(who.node).heard_ms = wall_ms;
  return known;
}

worker_key worker_sessions::disconnect(const std::string& node) {
  auto& x = sessions_.at(node);
  x.is_connected = false;
  return {node, x.incarnation};
}

void worker_sessions::close(const std::string& node, bool is_gone) {
  sessions_.erase(node);
  if (is_gone)
    hellos_.forget(node);
}

const worker_session* worker_sessions::find(const worker_key& who) const {
  auto i = sessions_.find(who.node);
  return i != sessions_.end() && i->second.incarnation == who.incarnation
           ? &i->second
           : nullptr;
}

bool worker_sessions::is_connected(const worker_key& who) const {
  auto* known = find(who);
  return known && known->is_connected;
}

bool worker_sessions::is_expected(const std::string& node,
                                  time_point now) const {
  return !contains(node) && now < leads_since_ + node_reconnect_time;
}

int64_t worker_sessions::last_sign_of(const worker_key& who) const {
  auto* known = find(who);
  return known ? known->heard_ms : inherited_ms_;
}

} // namespace coppice
