// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/request_forwarder.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/unique_fd.hpp"

#include <caf/send.hpp>

#include <fcntl.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

namespace coppice {

namespace {

/// Replaces *file* as a whole.
result<> write_file(const std::filesystem::path& file,
                    const std::string& bytes) {
  auto draft = file;
  draft += ".new";
  auto fail = [&] {
    return error{ec::storage_failure,
                 draft.string() + ": " + std::strerror(errno)};
  };
  unique_fd fd{
    ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  if (fd.get() < 0)
    return fail();
  COPPICE_TRY(write_all(fd.get(), 0, bytes, draft));
  COPPICE_TRY(sync_file(fd.get(), draft));
  if (std::rename(draft.c_str(), file.c_str()) != 0)
    return fail();
  return sync_folder(file.parent_path());
}

} // namespace

// -- handlers -----------------------------------------------------------------

void request_forwarder_state::on_news(const node_news& x) {
  auto before = down;
  for (auto& row : *x.rows)
    if (row.state == node_state::healthy)
      down.erase(row.start.node);
    else
      down[row.start.node] = row.start.incarnation;
  for (auto& row : *x.rows)
    probes.forget(row.start.node,
                  row.start.incarnation + down.count(row.start.node));
  if (down != before)
    publish();
}

void request_forwarder_state::on_probe() {
  self->delayed_send(self, std::chrono::seconds{1}, atom::dial::value);
  auto here = caf::actor_cast<request_forwarder_impl>(self);
  for (auto& [node, address] : probes.due(self->clock().now()))
    options.probe(address, [here, key = node](net::probe_result x) {
      caf::anon_send(here, atom::dial::value, key.node, key.incarnation,
                     x == net::probe_result::reached
                       || x == net::probe_result::untried);
    });
}

void request_forwarder_state::on_probed(const worker_key& node,
                                        bool is_reached) {
  // If this is lost, the next poll says the same.
  if (probes.settle(node, is_reached, self->clock().now()))
    caf::anon_send(options.cluster, question({}));
}

void request_forwarder_state::ask() {
  auto asked = self->clock().now();
  // CLUSTER_LINK always answers.
  self->request(options.cluster, caf::infinite, question(options.wait))
    .then([this, asked](proto::Reply& x) { on_reply(x, asked); },
          [this](const caf::error&) { again(); });
}

// -- parts of the handlers ----------------------------------------------------

proto::Request
request_forwarder_state::question(std::chrono::milliseconds wait) const {
  proto::Request out;
  auto& x = *out.mutable_services();
  x.set_known(known);
  x.set_wait_ms(wait.count());
  x.set_gateway(options.gateway);
  probes.report(x);
  return out;
}

void request_forwarder_state::load() {
  std::error_code ignored;
  if (options.file.empty() || !std::filesystem::exists(options.file, ignored))
    return;
  auto bytes = read_file(options.file);
  proto::ServicesReply read;
  if (!bytes || !read.ParseFromString(bytes.value())) {
    log::warn(
      "cannot read {}: services cannot be reached until a manager answers",
      options.file.string());
    return;
  }
  services = std::move(read);
  publish();
}

void request_forwarder_state::save() const {
  if (options.file.empty())
    return;
  if (auto done = write_file(options.file, services.SerializeAsString()); !done)
    log::warn("cannot save the addresses of services for the next start: {}",
              done.error().message);
}

void request_forwarder_state::on_reply(proto::Reply& x,
                                       caf::actor_clock::time_point asked) {
  if (x.has_error() || !x.has_services()) {
    again();
    return;
  }
  auto& news = *x.mutable_services();
  auto is_new = known == 0 || news.version() != known;
  if (is_new) {
    known = news.version();
    services = std::move(news);
    probes.update(services);
    publish();
    self->delayed_send(self, options.save_after, caf::put_atom::value, known);
  }
  // If the manager answered early with nothing new, pauses before asking again.
  if (!is_new && self->clock().now() - asked < options.wait / 2) {
    again();
    return;
  }
  ask();
}

void request_forwarder_state::again() {
  self->delayed_send(self, options.pause, atom::tick::value);
}

void request_forwarder_state::publish() {
  if (known == 0 && options.is_restart)
    return;
  auto source = known == 0 ? forward::route_source::last_start
                           : forward::route_source::manager;
  options.publish(
    std::make_shared<forward::route_table>(services, down, source));
}

// -- request_forwarder --------------------------------------------------------

request_forwarder_impl::behavior_type request_forwarder(
  observed_pointer<request_forwarder_impl, request_forwarder_state> self,
  request_forwarder_options options) {
  auto& state = self->state;
  state.options = std::move(options);
  state.load();
  if (state.options.probe)
    state.on_probe();
  state.ask();
  self->tell = [self] { return inspect_state(self->state); };
  return {
    [self](const node_news& x) { self->state.on_news(x); },
    [self](atom::dial) { self->state.on_probe(); },
    [self](atom::dial, const std::string& node, uint64_t incarnation,
           bool is_reached) {
      self->state.on_probed({node, incarnation}, is_reached);
    },
    [self](atom::tick) { self->state.ask(); },
    [self](caf::put_atom, uint64_t version) {
      if (version == self->state.known)
        self->state.save();
    },
  };
}

} // namespace coppice
