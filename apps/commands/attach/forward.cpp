// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/attach/session.hpp"
#include "apps/render/text.hpp"
#include "runtime/os/channel_pump.hpp"
#include "runtime/os/peer_account.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/strings.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

struct forward_options {
  /// Task id, task name or service name.
  std::string target;
  /// Remote port; 0 means the port of the service's instance.
  uint16_t port = 0;
  /// Local port. If absent: the same as *port* if that is free, otherwise any.
  std::optional<uint16_t> local{};
  bool is_service = false;
};

/// Listens on loopback.
/// @param port The port to bind, or 0 for any. Receives the bound port.
result<unique_fd> listen_locally(uint16_t& port) {
  unique_fd out{
    ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  auto* raw = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof(address);
  const int on = 1;
  ::setsockopt(out.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  // Accepted connections inherit this option.
  ::setsockopt(out.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (::bind(out.get(), raw, size) != 0 || ::listen(out.get(), SOMAXCONN) != 0
      || ::getsockname(out.get(), raw, &size) != 0)
    return error{ec::system_failure, "cannot listen on port "
                                       + std::to_string(port) + ": "
                                       + std::system_category().message(errno)};
  port = ntohs(address.sin_port);
  return out;
}

cli_result<std::optional<proto::ServiceRow>>
read_service_row(context& ctx, const std::string& name) {
  proto::Request request;
  request.mutable_services();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  std::optional<proto::ServiceRow> out;
  for (auto& x : reply.services().services())
    if (x.spec().name() == name && !x.removed())
      out = x;
  return out;
}

/// Forwards a local port to a task or service, and opens a new session whenever
/// the attempt or instance changes.
class port_forwarder {
public:
  port_forwarder(context& ctx, forward_options order)
    : ctx_(ctx),
      order_(std::move(order)) {}

  exit_code run() {
    auto local = order_.local.value_or(order_.port);
    auto socket = listen_locally(local);
    if (!socket && !order_.local)
      socket = listen_locally(local = 0);
    if (!socket)
      return end(exit_code::refused, socket.error().message);
    listener_ = std::move(socket.value());
    address_ = "http://127.0.0.1:" + std::to_string(local);
    for (;;) {
      proto::AttachRequest first;
      first.set_port(order_.port);
      if (auto code = order_.is_service ? resolve_service_target(first)
                                        : resolve_task_target(first))
        return *code;
      if (!first.id().empty() || !first.service().empty())
        if (auto code = serve(std::move(first)))
          return *code;
      pause();
    }
  }

private:
  /// Prints *why*, and returns *code*.
  exit_code end(exit_code code, const std::string& why) {
    ctx_.complain(why);
    return code;
  }

  /// Prints *text*, unless it repeats the previous message.
  void print_if_new(const std::string& text) {
    if (std::exchange(last_message_, text) != text)
      ctx_.complain(text);
  }

  /// Waits a moment. Connections wait in the backlog meanwhile.
  static void pause() {
    ::poll(nullptr, 0, 500);
  }

  /// Sets the task id in *out* if the task is running.
  /// @returns The exit code if forwarding must end, e.g. because the task
  ///          ended.
  std::optional<exit_code> resolve_task_target(proto::AttachRequest& out) {
    proto::Request request;
    request.mutable_get()->add_ids(order_.target);
    auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
    auto task = only_task(reply, order_.target);
    if (!task)
      return end(exit_code::refused, task.error().message);
    if (has_ended(task.value().state()))
      return end(has_served_ ? exit_code::success : exit_code::refused,
                 "task " + order_.target + " has ended");
    if (task.value().state() == proto::RUNNING)
      out.set_id(order_.target);
    else
      print_if_new("waiting until task " + order_.target + " runs");
    return std::nullopt;
  }

  /// Sets a ready instance of the service in *out*, if there is one.
  /// @returns The exit code if forwarding must end.
  std::optional<exit_code> resolve_service_target(proto::AttachRequest& out) {
    auto row = COPPICE_TRY(read_service_row(ctx_, order_.target));
    if (!row)
      return end(exit_code::refused,
                 "the service " + order_.target + " was removed");
    auto ready = std::ranges::find(row->places(), proto::SERVICE_READY,
                                   &proto::ServicePlace::status);
    if (ready == row->places().end()) {
      print_if_new("waiting until an instance of " + order_.target
                   + " is ready");
      return std::nullopt;
    }
    out.set_service(order_.target);
    out.set_instance(ready->instance());
    out.set_node(ready->node());
    return std::nullopt;
  }

  /// Serves connections until the attempt or instance has ended.
  /// @returns The exit code if no later session could succeed.
  std::optional<exit_code> serve(proto::AttachRequest first) {
    auto session = client_session::open(ctx_, std::move(first));
    if (!session
        && (session.error().code == ec::invalid_argument
            || session.error().code == ec::forbidden))
      return end(exit_code::refused, session.error().message);
    if (!session) {
      print_if_new(session.error().message);
      return std::nullopt;
    }
    if (std::exchange(has_served_, true))
      print_if_new("connected again");
    else
      ctx_.out << address_ << std::endl;
    relay(session.value()->frames());
    if (auto why = session.value()->failure(); !why.empty())
      print_if_new(why);
    return std::nullopt;
  }

  /// Returns whether a connection is from root or this user, and reports any
  /// other.
  bool admits(const unique_fd& socket) {
    auto uid = peer_account(socket.get(), socket_origin::accepted);
    if (is_root_or_self(uid))
      return true;
    print_if_new("refused a connection: "
                 + (uid ? "the account " + account_name(uid.value())
                            + " must run its own 'coppice forward'"
                        : uid.error().message));
    return false;
  }

  void relay(frame_mailbox& frames) {
    channel_pump pump{frames};
    auto has_ended = false;
    for (uint32_t next = 0; !frames.is_closed() && !has_ended;) {
      while (unique_fd socket{
        ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)}) {
        if (!admits(socket))
          continue;
        auto frame = frame_for(++next);
        frame.set_opens(true);
        frames.send(std::move(frame));
        pump.add_socket(next, std::move(socket));
      }
      pump.turn(listener_.get(), [&](const proto::AttachFrame& x) {
        has_ended |= x.has_exit_status();
        if (x.has_notice())
          print_if_new(x.notice());
      });
    }
  }

  context& ctx_;
  forward_options order_;
  unique_fd listener_;
  std::string address_;
  std::string last_message_;
  /// Whether a session with the target has been opened at least once.
  bool has_served_ = false;
};

exit_code forward_port(context& ctx, forward_options order) {
  std::signal(SIGPIPE, SIG_IGN);
  std::optional<proto::ServiceRow> service;
  if (!begins_with_id(order.target))
    service = COPPICE_TRY(read_service_row(ctx, order.target));
  order.is_service = service.has_value();
  if (service)
    return port_forwarder{ctx, order}.run();
  if (order.port == 0) {
    ctx.complain("there is no service " + quote(order.target)
                 + "; for a task, name the port");
    return exit_code::usage;
  }
  return with_tasks_to_change({order.target}, [&](context&, auto& found) {
    order.target = found[0];
    return port_forwarder{ctx, order}.run();
  })(ctx);
}

void declare_forward(boost::program_options::options_description& x) {
  x.add_options()("local", text_value("PORT"),
                  "local port to listen on (default: the same as the remote "
                  "port, or any free port if that is in use)");
}

result<action> prepare_forward(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 2, "a task id and a port, or a service"));
  COPPICE_TRY(expect_task_id(args.words[0]));
  forward_options order{args.words[0]};
  if (args.words.size() == 2) {
    auto& text = args.words[1];
    order.port = parse_number<uint16_t>(text).value_or(0);
    if (order.port == 0)
      return usage_error(quote(text)
                         + " is not a port from 1 to 65535; for another port "
                           "on this machine, add --local");
  }
  auto local = COPPICE_TRY(args.number("local", 0, 0, 65'535));
  if (args.has("local"))
    order.local = static_cast<uint16_t>(local);
  return action{[order](context& ctx) { return forward_port(ctx, order); }};
}

} // namespace

const command forward_command_info{
  .name = "forward",
  .brief = "make a port of a task or service reachable on this machine",
  .synopsis = "[options] ID PORT | SERVICE [PORT]",
  .text
  = "Prints a local (loopback) address and forwards its connections, until\n"
    "you press Ctrl-C or the task ends. Only ports on which the task's own\n"
    "processes listen can be reached. If the task restarts, forwarding\n"
    "continues to its next attempt. Only you and root can connect.\n"
    "\n"
    "Example: coppice forward 1.1.42 8888\n"
    "         coppice forward plots\n",
  .declare = declare_forward,
  .prepare = prepare_forward,
};

} // namespace coppice
