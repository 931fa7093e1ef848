// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/attach/attach_host.hpp"

#include "actors/replies.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <csignal>
#include <utility>

namespace coppice {

namespace {

constexpr auto session_tick_interval = std::chrono::milliseconds{500};

constexpr ptrdiff_t max_open_sessions = 64;

/// Time from SIGHUP to SIGKILL for a command that `coppice exec` has started.
constexpr uint64_t side_grace_ms = 1'000;

/// The exit status if a command cannot be started, as in shells.
constexpr int side_not_started = 127;

constexpr auto no_thread_message
  = "the node has reached its limit of processes";

signal_command make_signal_command(uint64_t launch_id, int number,
                                   bool to_all) {
  signal_command out;
  out.signal.set_id(launch_id);
  out.signal.set_signal(number);
  out.signal.set_to_all(to_all);
  return out;
}

proto::Reply session_reply(const attach_session& x, bool with_frames) {
  proto::Reply out;
  out.mutable_attach()->set_attempt(x.attempt);
  *out.mutable_attach()->mutable_frames() = x.frames->next_batch(with_frames);
  return out;
}

} // namespace

attach_host_state::~attach_host_state() {
  for (auto& [key, x] : sessions)
    close(x);
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply> attach_host_state::on_request(proto::Request& x) {
  session_request request{std::move(*x.mutable_attach_service())};
  auto& what = request.what;
  if (auto okay = check_attach(what); !okay)
    return refusal(okay.error());
  if (!opens_session(what))
    return on_session_request(request);
  auto found = options.services->find({what.service(), what.instance()});
  if (!found || !what.has_port())
    return refusal(ec::conflict, "the service " + what.service()
                                   + " does not run on node " + what.node());
  if (found->pid == 0 || (what.port() == 0 && found->port == 0))
    return refusal(ec::invalid_argument, "the service " + what.service()
                                           + " does not listen on a port");
  log::info("{} gives {} access to service {}: {}", name, x.by(),
            what.service(), describe_access(what));
  if (what.port() == 0)
    what.set_port(found->port);
  request.target = {found->launch, found->pid};
  return on_session_request(request);
}

caf::result<proto::Reply>
attach_host_state::on_session_request(session_request& x) {
  auto& what = x.what;
  if (opens_session(what) && !sessions.contains(what.session()))
    if (auto opened = open(x); !opened)
      return refusal(opened.error());
  auto found = sessions.find(what.session());
  if (found == sessions.end())
    return refusal(ec::not_found,
                   "the session has ended: its node has restarted, or has not "
                   "heard from this client");
  auto& session = found->second;
  session.heard_at = self->clock().now();
  if (what.closes())
    close(session);
  if (session.frames->is_closed())
    return session_reply(session, what.wait_ms() > 0);
  session.frames->receive(what.frames());
  if (what.wait_ms() == 0 || session.frames->has_unconfirmed())
    return session_reply(session, what.wait_ms() > 0);
  answer_reader(session);
  session.answer_at
    = session.heard_at
      + std::min(std::chrono::milliseconds{what.wait_ms()}, max_frame_wait);
  return session.reader.emplace(self->make_response_promise<proto::Reply>());
}

void attach_host_state::on_launch_event(const proto::LaunchEvent& event) {
  auto found = std::ranges::find(sessions, launch_id_of(event),
                                 [](auto& y) { return y.second.side; });
  if (found == sessions.end() || event.has_news())
    return;
  auto& x = found->second;
  if (event.has_started())
    return on_side_command_started(x, event.started());
  x.commands->with([&](auto& all) {
    std::erase_if(all, [&](auto& y) { return y.second == x.side; });
  });
  x.side = 0;
  auto& how = event.exited();
  if (event.has_not_started())
    x.frames->send(notice_frame(event.not_started().reason()));
  auto last = exit_frame(event.has_not_started() ? side_not_started
                         : how.has_signal()      ? 128 + how.signal()
                                                 : how.code());
  if (std::exchange(x.streams, std::nullopt))
    x.frames->send(last);
  else
    x.frames->post(last);
}

void attach_host_state::on_target_ended(uint64_t launch_id) {
  for (auto& [key, x] : sessions) {
    if (x.target != launch_id || x.frames->is_closed())
      continue;
    x.target = 0;
    x.frames->send(notice_frame(x.instance ? "the instance has ended"
                                           : "the attempt has ended"));
    if (x.side != 0) {
      stop_side_command(x);
    } else if (x.is_for_port) {
      x.frames->send(exit_frame(0));
      x.frames->close();
    }
  }
}

void attach_host_state::on_tick() {
  is_ticking = !sessions.empty();
  if (is_ticking)
    self->delayed_send(self, session_tick_interval, caf::tick_atom::value);
  auto now = self->clock().now();
  for (auto i = sessions.begin(); i != sessions.end();) {
    auto& x = i->second;
    if (x.instance && x.target != 0
        && options.services->find(*x.instance).value_or(local_service{}).launch
             != x.target)
      on_target_ended(x.target);
    if (now >= x.answer_at)
      answer_reader(x);
    if (now - x.heard_at < session_timeout) {
      ++i;
      continue;
    }
    close(x);
    i = sessions.erase(i);
  }
}

// -- parts of the handlers ----------------------------------------------------

result<> attach_host_state::open(session_request& x) {
  auto& what = x.what;
  if (std::ranges::count_if(
        sessions, [](auto& y) { return !y.second.frames->is_closed(); })
      >= max_open_sessions)
    return error{
      ec::conflict,
      "the node has reached its limit of 64 exec and forward sessions"};
  attach_session out{.target = x.target.launch_id,
                     .attempt = what.attempt(),
                     .is_for_port = what.has_port()};
  out.frames = std::make_shared<frame_mailbox>(
    [host = caf::actor_cast<attach_host_actor>(self), key = what.session()] {
      caf::anon_send(host, frames_waiting{key});
    });
  if (!what.service().empty())
    out.instance = service_instance{what.service(), what.instance()};
  auto other = std::ranges::find(sessions, out.target,
                                 [](auto& y) { return y.second.target; });
  out.commands = other != sessions.end()
                   ? other->second.commands
                   : std::make_shared<guarded<group_meter::commands>>();
  out.commands->with([&](auto& all) { all[x.target.pid] = out.target; });
  COPPICE_TRY(launch(x, out));
  sessions.emplace(what.session(), std::move(out));
  if (!std::exchange(is_ticking, true))
    self->delayed_send(self, session_tick_interval, caf::tick_atom::value);
  return ok();
}

result<> attach_host_state::launch(session_request& x, attach_session& out) {
  if (out.frames->bell() < 0)
    return error{ec::system_failure,
                 "the node has reached its limit of open files"};
  if (auto& order = x.what.signal(); x.what.has_signal()) {
    auto number = COPPICE_TRY(parse_signal(order.name()));
    self->send(options.launcher,
               make_signal_command(out.target, number, order.to_group()));
    out.frames->close();
    return ok();
  }
  if (x.what.has_port()) {
    auto serve
      = [frames = out.frames, port = static_cast<uint16_t>(x.what.port()),
         commands = out.commands] {
          serve_port(*frames, port,
                     [&] { return commands->with(std::identity{}); });
        };
    return run_in_own_thread(serve)
             ? result<>{ok()}
             : error{ec::system_failure, no_thread_message};
  }
  auto streams = COPPICE_TRY(open_side_streams(x.what.exec()));
  auto& start = x.target.side;
  start.set_id(out.side = next_launch_id());
  *start.mutable_streams() = out.streams.emplace(std::move(streams)).paths;
  self->send(
    options.launcher,
    launch_command{std::move(start), caf::actor_cast<launch_observer>(self)});
  return ok();
}

void attach_host_state::on_side_command_started(
  attach_session& x, const proto::CommandStarted& how) {
  x.commands->with([&](auto& all) { all[how.pid()] = how.id(); });
  auto streams = std::make_shared<side_streams>(std::move(*x.streams));
  auto serve
    = [frames = x.frames, streams, launcher = options.launcher, id = how.id()] {
        serve_command(*frames, std::move(*streams), [&] {
          caf::anon_send(launcher, make_signal_command(id, SIGINT, true));
        });
      };
  if (run_in_own_thread(serve))
    return x.streams.reset();
  x.frames->send(notice_frame(no_thread_message));
  stop_side_command(x);
}

void attach_host_state::answer_reader(attach_session& x) {
  if (auto reader = std::exchange(x.reader, std::nullopt))
    reader->deliver(session_reply(x, true));
}

void attach_host_state::stop_side_command(const attach_session& x) {
  stop_command order;
  order.stop.set_id(x.side);
  order.stop.set_grace_ms(side_grace_ms);
  order.stop.set_reason(proto::CANCEL_REQUESTED);
  caf::anon_send(options.launcher, std::move(order));
}

void attach_host_state::close(attach_session& x) {
  if (x.side != 0)
    stop_side_command(x);
  x.frames->close();
  answer_reader(x);
}

// -- attach_host --------------------------------------------------------------

attach_host_actor::behavior_type
attach_host(observed_pointer<attach_host_actor, attach_host_state> self,
            attach_host_options options) {
  auto* st = &self->state;
  st->options = std::move(options);
  self->tell
    = [st] { return std::to_string(st->sessions.size()) + " sessions"; };
  return {
    [st](proto::Request& x) { return st->on_request(x); },
    [st](session_request& x) { return st->on_session_request(x); },
    [st](const target_ended& x) { st->on_target_ended(x.launch_id); },
    [st](const frames_waiting& x) {
      if (auto found = st->sessions.find(x.session);
          found != st->sessions.end())
        st->answer_reader(found->second);
    },
    [st](const launch_event& x) { st->on_launch_event(x.event); },
    [st](caf::tick_atom) { st->on_tick(); },
  };
}

} // namespace coppice
