// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/node_command.hpp"

#include "actors/node/node.hpp"
#include "apps/fleet_member.hpp"
#include "apps/keeper/keeper.hpp"
#include "apps/keeper/listening.hpp"
#include "apps/launcher/launcher.hpp"
#include "apps/launcher/process_tree.hpp"
#include "apps/node_reload.hpp"
#include "apps/own_node.hpp"
#include "apps/reporter/reporter_bytes.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/node_credential.hpp"
#include "config/node/options.hpp"
#include "config/node/private_folders.hpp"
#include "config/node/saved_managers.hpp"
#include "gateway/gateway.hpp"
#include "gateway/request_sender.hpp"
#include "gateway/service_listener.hpp"
#include "runtime/os/journal.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/strings.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr int usage = 2;

int complain(const error& why) {
  log::print(log::level::error, "coppice node: " + why.message);
  return usage;
}

/// Raises the limit of open files: each client connection takes one, and the
/// usual 1,024 are for programs that cannot handle more, see getrlimit(2).
void raise_file_limit() {
  rlimit x{};
  if (::getrlimit(RLIMIT_NOFILE, &x) != 0)
    return;
  x.rlim_cur = x.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &x);
}

/// Checks that a restart could listen: as the file says, or else as before.
result<> check_next_addresses(const node_config& running,
                              const program_call& call) {
  auto usable = check_addresses(running);
  auto parsed = parse_node_arguments(call.args);
  if (usable || !parsed)
    return usable;
  auto next = load(parsed.value().config_file, parsed.value().overrides);
  return next ? check_addresses(next.value()) : usable;
}

/// The node process: serves until its keeper stops it.
int serve(node_config config, const node_environment& environment,
          const node_code& code, const program_call& call, uint64_t mark) {
  raise_file_limit();
  // A container's volume may belong to somebody else, and be private anyway.
  if (auto closed = close_folders(config); !closed) {
    if (!config.worker.user.empty())
      return complain(closed.error());
    log::print(log::level::warn, "coppice node: " + closed.error().message);
  }
  // Managers may have joined since the keeper read the list.
  std::ignore = load_saved_managers(config);
  node_start start;
  start.keeper_mark = mark;
  start.reporter = reporter_bytes();
  start.program = call.path;
  start.keeper_began = std::chrono::milliseconds{
    static_cast<int64_t>(start_time(environment.keeper)) * 1'000
    / ::sysconf(_SC_CLK_TCK)};
  // Read again by each process: the last one may have renewed the credential.
  auto security = load_security(config);
  if (!security)
    return complain(security.error());
  // Without its credential, the node must not open its port to everyone.
  if (auto valid = validate(config); !valid)
    return complain(valid.error());
  if (!config.fleet().empty() && !security.value().keys)
    return complain(
      {ec::not_found, credential_file_of(config).string() + " was deleted"});
  start.security = std::move(security.value());
  start.next_adopts = [&call] { return next_program_adopts(call); };
  start.next_can_listen = [&] { return check_next_addresses(config, call); };
  start.incarnation = environment.incarnation;
  start.launcher_fd = environment.launcher;
  start.ready = [fd = environment.ready](uint16_t) {
    // The keeper may be gone; then this process is about to die, too.
    [[maybe_unused]] auto written = ::write(fd, "r", 1);
  };
  start.stop = [keeper = environment.keeper] { ::kill(keeper, SIGTERM); };
  start.restarts = environment.restarts;
  start.last_end = environment.last_end;
  start.crashes = environment.crashes;
  start.trouble = environment.trouble;
  if (config.node.roles.worker) {
    start.parts.push_back([&config](node_surroundings here) {
      return start_service_listener(config, std::move(here));
    });
    start.parts.push_back([&config](node_surroundings here) {
      return result<std::unique_ptr<node_part>>{
        start_request_sender(config, std::move(here))};
    });
  }
  if (config.node.roles.gateway)
    start.parts.push_back([&config, &environment](node_surroundings here) {
      return start_gateway(config, {environment.http, environment.http_public},
                           std::move(here));
    });
  return run_node(config, std::move(start), code);
}

/// Returns what a successor of this program compares itself with.
keeper_estate estate_of(const node_config& x) {
  keeper_estate out;
  out.version = COPPICE_VERSION;
  out.settings = settings_of(x);
  return out;
}

/// @param at_first_start Runs in the first node process.
int keep_node(const node_config& x, keeper_start start, const node_code& code,
              const program_call& call,
              const std::function<void()>& at_first_start = {}) {
  start.hand_over = [&](keeper_estate estate) {
    auto now = estate_of(x);
    estate.version = now.version;
    estate.settings = now.settings;
    return hand_over(call, estate);
  };
  start.next_adopts = [&call] { return next_program_adopts(call); };
  auto mark = std::random_device{}();
  return run_keeper(x, std::move(start),
                    [&](const node_environment& environment) {
                      if (at_first_start && environment.restarts == 0)
                        at_first_start();
                      return serve(x, environment, code, call, mark);
                    });
}

/// Takes over from the program that had this process before.
/// @returns Its sockets that are not needed any more.
std::vector<unique_fd> take_over(const keeper_estate& former,
                                 const keeper_estate& now, keeper_start& out) {
  out.lock = unique_fd{former.lock};
  out.launcher = former.launcher;
  out.launcher_line = unique_fd{former.launcher_line};
  out.restarts = former.restarts;
  out.last_end = former.last_end;
  unique_fd http{former.http};
  unique_fd http_public{former.http_public};
  auto is_same = [&](const std::string& key) {
    auto was = former.settings.find(key);
    return was != former.settings.end() && was->second == now.settings.at(key);
  };
  if (is_same("http.listen"))
    std::swap(out.http, http);
  if (is_same("http.public"))
    std::swap(out.http_public, http_public);
  std::vector<unique_fd> replaced;
  for (auto* x : {&http, &http_public})
    if (*x)
      replaced.push_back(std::move(*x));
  return replaced;
}

/// Opens a port of the gateway unless *socket* has it already, or closes it if
/// the node does not serve it.
result<> take_gateway_port(const node_config& x, const char* option,
                           const std::optional<host_port>& where,
                           const std::vector<unique_fd>& replaced,
                           unique_fd& socket) {
  if (!x.node.roles.gateway || !where) {
    socket.reset();
  } else if (!socket) {
    socket = COPPICE_TRY(listen_on(x, option, *where, replaced));
  }
  return ok();
}

/// Checks that the ports of *x* are free, and opens the gateway's.
result<> take_ports(const node_config& x,
                    const std::vector<unique_fd>& replaced, keeper_start& out) {
  COPPICE_TRY(listen_on(x, "node.listen", x.node.listen));
  if (x.node.roles.worker)
    COPPICE_TRY(listen_on(x, "worker.service_listen", x.service_address()));
  COPPICE_TRY(
    take_gateway_port(x, "http.listen", x.http.listen, replaced, out.http));
  return take_gateway_port(x, "http.public", x.http.public_listen, replaced,
                           out.http_public);
}

result<> check_kinds(const node_code& code,
                     std::vector<std::string>& warnings) {
  for (auto& kind : code.kinds) {
    auto warning = COPPICE_TRY(check_own_kind(kind.info));
    if (!warning.empty())
      warnings.push_back(warning);
  }
  return ok();
}

/// Only a warning, because a port may be forwarded.
void check_own_port(node_config& x) {

  for (auto& manager : x.cluster.managers)
    if (manager.node == x.node.id
        && manager.address.port != x.node.advertise.port
        && manager.address.port != x.node.listen.port)
      x.doubts.push_back(
        x.where("node.listen") + ": the other managers connect to "
        + to_string(manager.address) + ", which has another port");
}

void print_help() {
  std::printf("Starts a node and keeps it running.\n\n"
              "Usage: coppice node [--SECTION.KEY=VALUE ...]\n"
              "       coppice node --config FILE [--SECTION.KEY=VALUE ...]\n"
              "       coppice node --join FILE [--SECTION.KEY=VALUE ...]\n\n"
              "Without a file, it uses node.conf in ~/.local/state/coppice, or "
              "in\n$XDG_STATE_HOME/coppice. The first start writes that file, "
              "for a whole cluster\nin one node that only you can use.\n\n"
              "Options can be in the file, as \"key = value\" below "
              "\"[section]\", or on the\n"
              "command line, which takes precedence.\n\n"
              "Options:\n%s\n"
              "Exit codes: 0 stopped; 1 the node crashed too often; 2 wrong "
              "usage or\nconfiguration, or its port or data folder cannot be "
              "used.\n\n"
              "Example: coppice node --worker.slots=8\n",
              option_help().c_str());
}

} // namespace

int run_launcher_command(const std::vector<std::string>& args) {
  if (args.size() == 2 && args[0] == resume_flag)
    return resume_launcher(leading_number<int>(args[1]).value_or(0));
  if (args.empty() || args[0] != adopts_logs_flag) {
    std::fputs("coppice launcher: only a node calls this\n", stderr);
    return usage;
  }
  auto parsed = parse_node_arguments({args.begin() + 1, args.end()});
  if (!parsed)
    return usage;
  auto config = load(parsed.value().config_file, parsed.value().overrides);
  return config && config.value().node.roles.worker ? 0 : usage;
}

int run_node_command(program_call call, node_code code) {
  auto former = inherit();
  auto parsed = parse_node_arguments(call.args);
  if (!parsed)
    return complain(parsed.error());
  if (parsed.value().help) {
    print_help();
    return 0;
  }
  auto is_own = names_no_node(parsed.value());
  if (is_own) {
    auto file = prepare_own_node();
    if (!file)
      return complain(file.error());
    parsed.value().config_file = file.value();
    call.args.push_back("--config=" + file.value().string());
  }
  auto config = load(parsed.value().config_file, parsed.value().overrides);
  if (!config)
    return complain(config.error());
  if (auto checked = check_kinds(code, config.value().doubts); !checked)
    return complain(checked.error());
  if (auto security = load_security(config.value()); !security)
    return complain(security.error());
  check_own_port(config.value());
  for (auto& doubt : config.value().doubts)
    log::print(log::level::warn, "coppice node: " + doubt);
  auto only_looks = parsed.value().check;
  if (only_looks && !former)
    return 0;
  // Commands run in their own folders and are given paths below this one.
  auto& dir = config.value().data.dir;
  std::error_code err;
  if (auto absolute = std::filesystem::absolute(dir, err); !err)
    dir = std::move(absolute);
  auto& x = config.value();
  if (parsed.value().reload) {
    auto usable = check_addresses(x);
    return usable ? reload_node(x) : complain(usable.error());
  }
  auto now = estate_of(x);
  keeper_start start;
  std::vector<unique_fd> replaced;
  if (former) {
    if (auto key = obstacle(*former, now))
      return complain(
        {ec::invalid_argument,
         x.where(*key)
           + ": cannot change while the node runs; stop the node first"});
    replaced = take_over(*former, now, start);
    // During a check, the running keeper has them, too.
    if (!only_looks)
      replaced.clear();
  }
  if (auto done = take_ports(x, replaced, start); !done)
    return complain(done.error());
  if (only_looks)
    return 0;
  if (former)
    for (auto& line : news_since(*former, now))
      log::print(log::level::info, "coppice node: took " + line);
  if (x.fleet().empty()) {
    auto welcome = is_own ? prepare_welcome(x) : std::function<void()>{};
    return welcome ? keep_node(x, std::move(start), code, call, welcome.value())
                   : complain(welcome.error());
  }
  if (auto entered = enter_fleet(x); !entered)
    return complain(entered.error());
  auto end = keep_node(x, std::move(start), code,
                       {call.path, lasting_arguments(parsed.value(), x)});
  leave_fleet(x);
  return end;
}

} // namespace coppice
