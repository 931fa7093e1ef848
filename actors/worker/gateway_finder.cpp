// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/gateway_finder.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/log.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <sys/stat.h>

#include <utility>

namespace coppice {

namespace {

constexpr size_t max_gateway_urls = 3;

constexpr auto ca_file_refresh_interval = std::chrono::seconds{10};

bool is_loopback_url(const std::string& x) {
  return x.find("//127.") != x.npos || x.find("//[::1]") != x.npos
         || x.find("//localhost:") != x.npos;
}

} // namespace

void gateway_finder_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows) {
    auto card = decode_card(row.card);
    if (row.state == node_state::healthy && !card.api_url().empty()
        && (card.host() == options.host || !is_loopback_url(card.api_url())))
      urls[row.start.node] = card.api_url();
    else
      urls.erase(row.start.node);
  }
  std::string all;
  for (size_t n = 0; auto& [node, url] : urls)
    if (n++ < max_gateway_urls)
      all += (all.empty() ? "" : ",") + url;
  options.contact->with([&](auto& to) { to.urls = std::move(all); });
}

void gateway_finder_state::write_authorities() {
  auto text = options.authorities();
  if (text == std::exchange(written, text))
    return;
  if (auto done = replace_file(options.ca_file, text); !done)
    return log::warn(
      "{} cannot write the cluster's CA certificate for commands to use: {}",
      name, done.error().message);
  ::chmod(options.ca_file.c_str(), 0644);
  options.contact->with([&](auto& to) { to.ca_file = options.ca_file; });
}

gateway_finder_actor::behavior_type gateway_finder(
  gateway_finder_actor::stateful_pointer<gateway_finder_state> self,
  gateway_finder_options options) {
  self->state.options = std::move(options);
  if (self->state.options.authorities)
    self->send(self, caf::tick_atom::value);
  return {
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](caf::tick_atom) {
      self->delayed_send(self, ca_file_refresh_interval, caf::tick_atom::value);
      self->state.write_authorities();
    },
  };
}

} // namespace coppice
