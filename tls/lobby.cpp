// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/lobby.hpp"

#include "runtime/os/frame.hpp"
#include "runtime/os/peer_account.hpp"
#include "tls/handshake_errors.hpp"
#include "tls/local_socket.hpp"

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <system_error>

namespace coppice::tls {

/// A connection that has not authenticated yet.
struct lobby::guest {
  enum class stage { silent, shaking_hands, joining };

  link line;
  std::string address;
  /// When the connection is closed unless it has authenticated.
  deadline leaves;
  /// Who has connected; only a node without TLS asks.
  result<uid_t> account = error{};
  stage at = stage::silent;
  short poll_events = POLLIN;
  frame_reader input{};

  /// Records whether the connection waits to read or to write, and logs a
  /// failure.
  /// @returns Whether the connection stays in the lobby.
  bool waits(progress x) {
    poll_events = x == progress::wants_write ? POLLOUT : POLLIN;
    if (x == progress::failed && line.io.failure().code != ec::unreachable)
      return refuse(line.io.failure().message);
    return x == progress::wants_read || x == progress::wants_write;
  }

  bool refuse(const std::string& why) const {
    complain("refuses a connection from " + address + ": " + why);
    return false;
  }

  bool refuse_with(const std::string& reply, const std::string& why) {
    size_t sent = 0;
    line.io.write(reply.data(), reply.size(), sent);
    return refuse(why);
  }
};

namespace {

/// First byte that a node or client without TLS sends.
constexpr char basp_byte = '\x01';

/// Maximum connections accepted before the pending handshakes are served again.
constexpr int accepted_at_once = 16;

/// Returns the next connection; none if there is none, or no descriptor for it.
unique_fd take_connection(int listener, sockaddr_storage* from = nullptr) {
  socklen_t size = sizeof(sockaddr_storage);
  unique_fd fd{::accept4(listener, reinterpret_cast<sockaddr*>(from),
                         from ? &size : nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK)};
  // Without a free descriptor the listener stays readable, so sleep to avoid a
  // busy loop.
  if (!fd && (errno == EMFILE || errno == ENFILE))
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  return fd;
}

std::string numeric_host_of(const sockaddr_storage& x) {
  char host[NI_MAXHOST] = {};
  ::getnameinfo(reinterpret_cast<const sockaddr*>(&x), sizeof(x), host,
                sizeof(host), nullptr, 0, NI_NUMERICHOST);
  return host;
}

/// Sends without waiting: the buffer of a new socket has space for a small
/// frame.
bool send_now(session& to, const google::protobuf::MessageLite& x) {
  return send_frame(to, x, deadline{}).has_value();
}

/// Discards pending input. Otherwise closing the socket would reset the
/// connection, and the peer might not receive the reason.
void drop_input(int fd) {
  std::array<char, 16'384> bytes;
  static_cast<void>(::recv(fd, bytes.data(), bytes.size(), 0));
}

} // namespace

lobby::lobby(lobby_options x)
  : options_(std::move(x)),
    stop_(::eventfd(0, EFD_CLOEXEC)),
    thread_([this] { run(); }) {
  // nop
}

result<std::unique_ptr<lobby>> lobby::open(lobby_options x) {
  try {
    return std::unique_ptr<lobby>{new lobby{std::move(x)}};
  } catch (const std::system_error& why) {
    return error{ec::system_failure,
                 std::string{"cannot start a thread: "} + why.what()};
  }
}

lobby::~lobby() {
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
}

void lobby::run() {
  ::pthread_setname_np(::pthread_self(), "lobby");
  for (std::vector<pollfd> fds;; fds.clear()) {
    for (auto& x : guests_)
      fds.push_back({x.line.socket.get(), x.poll_events, 0});
    for (auto& x : options_.local)
      fds.push_back({x.get(), POLLIN, 0});
    fds.push_back({options_.port.get(), POLLIN, 0});
    fds.push_back({stop_.get(), POLLIN, 0});
    ::poll(fds.data(), fds.size(), guests_.empty() ? -1 : 100);
    if (fds.back().revents != 0)
      return;
    auto next = fds.begin();
    auto now = deadline::clock::now();
    guests_.remove_if([&](guest& x) {
      if ((next++)->revents != 0 && !serve(x)) {
        drop_input(x.line.socket.get());
        return true;
      }
      return now >= x.leaves
             && !x.refuse("the peer did not identify itself in time");
    });
    for (auto& x : options_.local)
      if ((next++)->revents != 0)
        accept_local(x.get());
    if (next->revents != 0)
      accept_guests();
  }
}

void lobby::accept_guests() {
  for (auto i = 0; i < accepted_at_once; ++i) {
    sockaddr_storage from{};
    auto fd = take_connection(options_.port.get(), &from);
    if (!fd)
      return;
    session plain{fd.get()};
    guest x{{std::move(fd), std::move(plain)},
            numeric_host_of(from),
            deadline::clock::now() + options_.patience};
    if (options_.keys || check_account(x)) {
      evict_guest_if_full();
      guests_.push_back(std::move(x));
    }
  }
}

bool lobby::check_account(guest& x) {
  if (!options_.is_insecure) {
    x.account = peer_account(x.line.socket.get(), socket_origin::accepted);
    // Without a reason, the peer tries again.
    if (!x.account && x.account.error().code == ec::system_failure)
      return x.refuse(x.account.error().message);
    if (!is_root_or_self(x.account))
      return true;
  }
  options_.on_node(std::move(x.line));
  return false;
}

void lobby::accept_local(int listener) {
  auto fd = take_connection(listener);
  if (!fd)
    return;
  session plain{fd.get()};
  auto user = local_user(fd.get());
  if (!user && options_.has_task_users
      && listener == options_.local.front().get())
    user = proto::Identity{};
  if (send_now(plain, greeting_for(user ? result<>{ok()} : user.error()))
      && user)
    options_.on_client({std::move(fd), std::move(plain)}, user.value());
}

void lobby::evict_guest_if_full() {
  if (guests_.size() < options_.max_unauthenticated)
    return;
  std::map<std::string_view, size_t> counts;
  for (auto& x : guests_)
    ++counts[x.address];
  auto oldest = std::ranges::max_element(
    guests_, {}, [&](const guest& x) { return counts[x.address]; });
  oldest->refuse("too many connections are waiting to authenticate");
  guests_.erase(oldest);
}

bool lobby::serve(guest& x) {
  if (x.at == guest::stage::silent)
    return detect_protocol(x);
  if (x.at == guest::stage::joining)
    return read_join(x);
  auto state = x.line.io.do_handshake();
  return state == progress::done ? admit(x) : x.waits(state);
}

bool lobby::detect_protocol(guest& x) {
  auto fd = x.line.socket.get();
  char first = 0;
  // Port probes disconnect without sending anything, which is not worth a
  // warning.
  if (auto n = ::recv(fd, &first, 1, MSG_PEEK); n != 1)
    return n < 0 && errno == EAGAIN;
  if (!options_.keys)
    return refuse_stranger(x, first);
  if (first == handshake_byte) {
    x.line.io = session{options_.keys->get()->for_cluster, fd};
    x.at = guest::stage::shaking_hands;
    return serve(x);
  }
  if (first == basp_byte && options_.keys->takes_plain()) {
    options_.on_node(std::move(x.line));
    return false;
  }
  return x.refuse_with(encode_refusal(plain_refusal::tls_wanted),
                       "the peer does not use TLS");
}

bool lobby::refuse_stranger(guest& x, char first_byte) const {
  auto name = x.account ? account_name(x.account.value()) : "";
  auto reply = encode_refusal(plain_refusal::stranger);
  // A client with a credential learns that there is no TLS, and asks again.
  if (first_byte == handshake_byte)
    std::ranges::fill(reply, '\0');
  else if (!x.account)
    reply += x.account.error().message;
  else if (!options_.advice.empty())
    reply += options_.advice + name;
  return x.refuse_with(reply, x.account
                                ? "the account " + name
                                    + " is neither root nor this node's user"
                                : x.account.error().message);
}

bool lobby::admit(guest& x) {
  auto& io = x.line.io;
  if (io.protocol() == join_protocol) {
    x.at = guest::stage::joining;
    return read_join(x);
  }
  auto is_client = io.protocol() == client_protocol;
  auto admitted
    = options_.keys->admit(io, is_client ? client_protocol : node_protocol);
  auto is_there = send_now(io, greeting_for(admitted));
  if (!admitted)
    return x.refuse(admitted.error().message);
  if (!is_there)
    return false;
  io.read_ahead();
  if (auto peer = io.peer().holder(); is_client)
    options_.on_client(std::move(x.line), peer);
  else
    options_.on_node(std::move(x.line));
  return false;
}

bool lobby::read_join(guest& x) {
  std::array<char, 16'384> bytes;
  size_t n = 0;
  auto state = x.line.io.read(bytes.data(), bytes.size(), n);
  if (state != progress::done)
    return x.waits(state);
  x.input.append({bytes.data(), n});
  auto is_small = x.input.pending_bytes() <= max_greeting_bytes;
  auto frame = x.input.next();
  if (is_small && frame && !frame.value())
    return true;
  proto::JoinRequest request;
  if (!is_small || !frame
      || !request.ParseFromString(std::string{*frame.value()}))
    return x.refuse("the peer sent invalid data instead of an invitation");
  proto::JoinReply reply;
  if (auto granted = options_.on_join(request)) {
    reply.set_grant(std::move(granted.value()));
  } else {
    reply.set_refusal(granted.error().message);
    x.refuse(reply.refusal());
  }
  send_now(x.line.io, reply);
  return false;
}

proto::Greeting lobby::greeting_for(const result<>& admitted) const {
  proto::Greeting x;
  if (!admitted) {
    x.set_refusal(admitted.error().message);
    return x;
  }
  x.set_version(options_.version);
  if (options_.keys) {
    auto keys = options_.keys->get();
    x.set_generation(keys->own.generation());
    x.set_trusts_former(keys->own.former != nullptr);
  }
  return x;
}

} // namespace coppice::tls
