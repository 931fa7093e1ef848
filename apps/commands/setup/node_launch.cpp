// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/setup/node_launch.hpp"

#include "apps/commands/setup/own_user.hpp"
#include "apps/keeper/keeper_lock.hpp"
#include "config/node/values.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/other_programs.hpp"
#include "runtime/text/printable.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

namespace coppice {

namespace {

/// A manager that takes longer goes on copying without the command.
constexpr std::chrono::minutes max_catch_up{10};

/// Returns whether the manager *name* votes in every group.
cli_result<bool> votes_everywhere(context& ctx, const std::string& name) {
  auto is_ready = [&](const proto::Manager& x) {
    return x.name() == name && x.connected() && !x.copies_files()
           && (x.role() == proto::Manager::VOTER
               || x.role() == proto::Manager::LEADER);
  };
  std::vector<std::string> groups{""};
  for (size_t i = 0; i < groups.size(); ++i) {
    proto::Request request;
    request.mutable_managers()->set_of_group(groups[i]);
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    auto& found = reply.managers();
    if (std::ranges::none_of(found.managers(), is_ready))
      return false;
    groups.insert(groups.end(), found.groups().begin(), found.groups().end());
  }
  return true;
}

exit_code await_manager(context& ctx, const std::string& name) {
  auto deadline = std::chrono::steady_clock::now() + max_catch_up;
  for (;;) {
    auto is_ready = COPPICE_TRY(votes_everywhere(ctx, name));
    if (is_ready)
      return exit_code::success;
    if (std::chrono::steady_clock::now() > deadline) {
      ctx.complain("manager " + name
                   + " is not ready after 10 minutes; 'coppice managers' shows "
                     "its progress");
      return exit_code::refused;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{200});
  }
}

/// Returns whether the service has yet to start as root, which `worker.user`
/// needs and a reload cannot do. systemd then gives its state folder to root.
bool must_become_root(const node_site& site, const node_config& x) {
  struct stat info{};
  return site.is_service && !x.worker.user.empty()
         && (::stat(site.data.parent_path().c_str(), &info) != 0
             || info.st_uid != 0);
}

result<> start_or_reload(const node_site& site, const node_config& x) {
  auto must_restart = must_become_root(site, x);
  auto is_running = !must_restart && is_data_folder_in_use(x.data.dir);
  // A node that answers there has its new configuration already.
  auto address = x.node.advertise;
  address.port = x.node.listen.port;
  if (is_running && site.config
      && site.config->node.advertise == x.node.advertise
      && probe(address, std::chrono::seconds{1}))
    return ok();
  if (!site.is_service) {
    std::error_code ignored;
    return run_to_success(
      {std::filesystem::read_symlink("/proc/self/exe", ignored), "node",
       "--config", site.config_file, "--reload"});
  }
  auto done = run_to_success({"systemctl", "--quiet", "enable", "coppice"});
  // The generator reads the new config file.
  if (done)
    done = run_to_success({"systemctl", "daemon-reload"});
  const auto* verb = must_restart ? "restart" : "reload-or-restart";
  return done ? run_to_success({"systemctl", verb, "coppice"}) : done;
}

} // namespace

void declare_address(boost::program_options::options_description& x) {
  x.add_options()("address", text_value("HOST[:PORT]"),
                  "how other machines reach this one (default: its IP address, "
                  "and port 7401)");
}

result<host_port> given_address(const arguments& args, const node_site& site) {
  auto node = site.config.value_or(node_config{}).node;
  auto out = args.has("address") ? parse_advertised(args.text("address"))
                                 : node.advertise;
  if (!out || (args.has("address") && out.value().host.empty()))
    return usage_error(
      "--address: " + (out ? "the address is missing" : out.error().message));
  if (out.value().port == 0)
    out.value().port = node.listen.port;
  return out;
}

exit_code add_own_manager(context& ctx, const node_config& x) {
  auto address = x.node.advertise;
  if (address.port == 0)
    address.port = x.node.listen.port;
  proto::Request request;
  auto& added = *request.mutable_manager()->mutable_add();
  added.set_name(x.node.id);
  added.set_address(to_string(address));
  COPPICE_TRY(ctx.ask(std::move(request)));
  return exit_code::success;
}

exit_code launch_node(context& ctx, const node_site& site, const node_config& x,
                      const client_options& admin) {
  if (auto found
      = resolve_host(x.node.advertise.host, 0, std::chrono::seconds{2});
      !found || interface_of(found.value()).empty())
    ctx.complain("warning: " + x.node.advertise.host
                 + " is not an address of this machine; unless it is forwarded "
                   "here, repeat the command with another --address");
  ctx.out << "its config file is " << printable(site.config_file.string())
          << '\n';
  if (site.is_service && x.node.roles.worker && x.worker.user.empty())
    ctx.out << "commands run as the node's user, who can read its credential; "
               "to change that, see docs/operating/members.md\n";
  if (!site.is_service && !is_data_folder_in_use(x.data.dir)) {
    ctx.out << "start it with: coppice node\n";
    return exit_code::success;
  }
  ctx.out.flush();
  if (auto done = start_or_reload(site, x); !done)
    return report_setup_error(ctx, done.error());
  if (!x.node.roles.manager) {
    ctx.out << "worker " << x.node.id
            << " is running; 'coppice nodes' shows whether it is connected\n";
    return exit_code::success;
  }
  context own{admin, ctx.out, ctx.err};
  // The address may differ from the one that the cluster has recorded.
  auto code = add_own_manager(own, x);
  if (code == exit_code::success)
    code = await_manager(own, x.node.id);
  if (code != exit_code::success)
    return code;
  ctx.out << "manager " << x.node.id << " is ready\n";
  welcome_own_user(own);
  return exit_code::success;
}

exit_code report_setup_error(context& ctx, const error& why) {
  ctx.complain(why.message);
  return exit_code::usage;
}

} // namespace coppice
