// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/launcher_link.hpp"

#include "runtime/os/log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>

#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

namespace coppice {

namespace {

using closed_observer = caf::typed_actor<caf::reacts_to<launcher_closed>>;

std::atomic<uint64_t> last_launch_id{0};

/// Reads the events on a socket.
class launch_reader {
public:
  /// @param fd Must remain open.
  explicit launch_reader(int fd) : fd_(fd) {}

  /// Waits for the next event; `nullopt` if the socket is closed or has
  /// garbage.
  std::optional<proto::LaunchEvent> next() {
    auto frame = frames_.next();
    while (frame && !frame.value() && receive())
      frame = frames_.next();
    proto::LaunchEvent x;
    if (!frame || !frame.value()
        || !x.ParseFromArray(frame.value()->data(),
                             static_cast<int>(frame.value()->size())))
      return std::nullopt;
    return x;
  }

private:
  bool receive() {
    auto n = ::recv(fd_, buffer_.data(), buffer_.size(), 0);
    if (n > 0)
      frames_.append({buffer_.data(), static_cast<size_t>(n)});
    return n > 0 || (n < 0 && errno == EINTR);
  }

  int fd_;
  frame_reader frames_;
  std::vector<char> buffer_ = std::vector<char>(64 << 10);
};

void pass_on(proto::LaunchEvent x, launch_observers& observers) {
  auto to = observers.with([&x](auto& all) {
    auto i = all.find(launch_id_of(x));
    if (i == all.end())
      return launch_observer{};
    auto is_last = x.has_exited() || x.has_not_started();
    return is_last ? all.extract(i).mapped() : i->second;
  });
  if (to)
    caf::anon_send(to, launch_event{std::move(x)});
}

void read_launcher_events(int fd, launch_observers& observers,
                          const closed_observer& link) {
  launch_reader reader{fd};
  while (auto x = reader.next())
    pass_on(std::move(*x), observers);
  caf::anon_send(link, launcher_closed{});
}

/// Writes all of *x*.
/// @returns `system_failure` if the launcher is gone.
result<> write_request(int socket, const proto::LaunchRequest& x) {
  std::string frame;
  COPPICE_TRY(append_frame(frame, x));
  for (size_t done = 0; done < frame.size();) {
    auto n
      = ::send(socket, frame.data() + done, frame.size() - done, MSG_NOSIGNAL);
    if (n < 0 && errno != EINTR)
      return error{ec::system_failure,
                   "the launcher is gone: "
                     + std::system_category().message(errno)};
    done += n > 0 ? static_cast<size_t>(n) : 0;
  }
  return ok();
}

} // namespace

// -- launcher_link_state ------------------------------------------------------

launcher_link_state::~launcher_link_state() {
  if (!reader.joinable())
    return;
  // Wakes the reader, and tells the launcher that the node has ended.
  ::shutdown(socket.get(), SHUT_RDWR);
  reader.join();
}

void launcher_link_state::on_launch(launch_command& x) {
  auto id = x.start.id();
  proto::LaunchRequest request;
  *request.mutable_start() = std::move(x.start);
  // First, because the reader may see an event before `send` returns.
  observers.with([&](auto& all) { all.emplace(id, std::move(x.observer)); });
  auto sent = send(request);
  if (sent)
    return;
  proto::LaunchEvent refused;
  refused.mutable_not_started()->set_id(id);
  refused.mutable_not_started()->set_reason(sent.error().message);
  pass_on(std::move(refused), observers);
}

// If the launcher is gone, the end of LAUNCHER_LINK says so.

void launcher_link_state::on_stop(const stop_command& x) {
  proto::LaunchRequest request;
  *request.mutable_stop() = x.stop;
  std::ignore = send(request);
}

void launcher_link_state::on_renew(const renew_command& x) {
  proto::LaunchRequest request;
  *request.mutable_renew() = x.renew;
  std::ignore = send(request);
}

void launcher_link_state::on_memory(const note_memory& x) {
  proto::LaunchRequest request;
  *request.mutable_memory() = x.memory;
  std::ignore = send(request);
}

void launcher_link_state::on_pause(const pause_command& x) {
  proto::LaunchRequest request;
  *request.mutable_pause() = x.pause;
  std::ignore = send(request);
}

void launcher_link_state::on_signal(const signal_command& x) {
  proto::LaunchRequest request;
  *request.mutable_signal() = x.signal;
  std::ignore = send(request);
}

void launcher_link_state::on_adopt(const adopt_command& x) {
  observers.with([&](auto& all) { all.emplace(x.id, x.observer); });
  proto::LaunchRequest request;
  request.mutable_adopt()->set_id(x.id);
  std::ignore = send(request);
}

void launcher_link_state::on_forget(const forget_commands& x) {
  proto::LaunchRequest request;
  request.mutable_forget()->mutable_ids()->Add(x.ids.begin(), x.ids.end());
  std::ignore = send(request);
}

result<> launcher_link_state::send(const proto::LaunchRequest& x) {
  auto sent = write_request(socket.get(), x);
  if (!sent && sent.error().code == ec::system_failure)
    give_up(sent.error().message);
  return sent;
}

void launcher_link_state::give_up(const std::string& why) {
  log::error("{} lost the connection to the launcher: {}", name, why);
  self->quit(caf::exit_reason::remote_link_unreachable);
}

// -- launcher_link ------------------------------------------------------------

launcher_link_impl::behavior_type
launcher_link(observed_pointer<launcher_link_impl, launcher_link_state> self,
              int socket) {
  self->state.socket = unique_fd{socket};
  auto link = caf::actor_cast<closed_observer>(self);
  self->state.reader = std::thread{read_launcher_events, socket,
                                   std::ref(self->state.observers), link};
  return {
    [self](launch_command& x) { self->state.on_launch(x); },
    [self](const stop_command& x) { self->state.on_stop(x); },
    [self](const renew_command& x) { self->state.on_renew(x); },
    [self](const note_memory& x) { self->state.on_memory(x); },
    [self](const pause_command& x) { self->state.on_pause(x); },
    [self](const signal_command& x) { self->state.on_signal(x); },
    [self](const adopt_command& x) { self->state.on_adopt(x); },
    [self](const forget_commands& x) { self->state.on_forget(x); },
    [self](launcher_closed) { self->state.give_up("it closed its socket"); },
  };
}

result<proto::KeptCommands> list_kept_commands(int socket) {
  proto::LaunchRequest request;
  request.mutable_list();
  COPPICE_TRY(write_request(socket, request));
  pollfd answer{socket, POLLIN, 0};
  auto x = ::poll(&answer, 1, 30'000) != 0 ? launch_reader{socket}.next()
                                           : std::nullopt;
  if (!x || !x->has_kept())
    return error{ec::system_failure, "the launcher does not answer"};
  last_launch_id = x->kept().last_id();
  return std::move(*x->mutable_kept());
}

uint64_t launch_id_of(const proto::LaunchEvent& x) {
  switch (x.event_case()) {
    case proto::LaunchEvent::kStarted:
      return x.started().id();
    case proto::LaunchEvent::kNotStarted:
      return x.not_started().id();
    case proto::LaunchEvent::kNews:
      return x.news().id();
    case proto::LaunchEvent::kExited:
      return x.exited().id();
    default:
      return 0;
  }
}

uint64_t next_launch_id() {
  return ++last_launch_id;
}

} // namespace coppice
