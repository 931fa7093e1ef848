// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/setup/former_node.hpp"
#include "apps/commands/setup/node_launch.hpp"
#include "apps/commands/setup/own_user.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/values.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

void declare_init(boost::program_options::options_description& x) {
  declare_address(x);
  x.add_options()("name", text_value("NAME"),
                  "name of this node (default: the host name)");
}

/// Returns the only IPv4 address of this machine, or else the only IPv6 one.
result<std::string> only_own_address() {
  auto all = own_endpoints();
  std::vector<std::string> hosts;
  for (auto& x : all)
    if (x.address.ss_family == all.front().address.ss_family)
      hosts.push_back(x.host());
  if (hosts.size() == 1)
    return hosts.front();
  return usage_error(
    (hosts.empty() ? "this machine has no network address"
                   : "this machine has the addresses " + join(hosts, ", "))
    + "; name the one that other machines reach with --address");
}

result<std::string> first_manager_name(const arguments& args,
                                       const node_site& site) {
  auto known = site.config ? site.config->node.id : default_node_name();
  if (!args.has("name"))
    return known;
  auto name = parse_name(args.text("name"));
  if (!name)
    return usage_error("--name: " + name.error().message);
  if (site.config && name.value() != known
      && is_data_folder(site.config->data.dir))
    return usage_error("--name: this machine has the data of node " + known
                       + ", which cannot be renamed; leave out --name");
  return name;
}

result<node_outline> outline_first_manager(const arguments& args,
                                           const node_site& site) {
  auto name = COPPICE_TRY(first_manager_name(args, site));
  auto address = COPPICE_TRY(given_address(args, site));
  node_outline out{name, site.data, address};
  if (site.config)
    out.cluster = site.config->cluster.name;
  out.user = choose_worker_user(site, true);
  if (!out.address.host.empty())
    return out;
  out.address.host = COPPICE_TRY(only_own_address());
  return out;
}

/// The config file comes last, so that it never refers to missing files.
result<> set_up_first_manager(const node_site& site, const node_outline& x,
                              const node_config& config) {
  auto done = found_authority(config);
  if (auto saved = read_managers(config.managers_file());
      done && (!saved || saved.value().size() == 1))
    done = save_managers(config.managers_file(), {{x.id, x.address}});
  return done ? write_config(site, x) : done;
}

exit_code init_cluster(context& ctx, const arguments& args) {
  auto site = machine_site();
  auto outline
    = site ? outline_first_manager(args, site.value()) : site.error();
  auto config
    = outline ? planned_config(site.value(), outline.value()) : outline.error();
  if (!config)
    return report_setup_error(ctx, config.error());
  auto& x = outline.value();
  auto done = set_up_first_manager(site.value(), x, config.value());
  auto admin = done ? grant_own_user(config.value()) : done.error();
  if (!admin)
    return report_setup_error(ctx, admin.error());
  ctx.out << "this machine is manager " << x.id << ", at "
          << to_string(x.address) << '\n';
  auto code = launch_node(ctx, site.value(), config.value(), admin.value());
  if (code == exit_code::success)
    ctx.out << "to add machines and people: coppice invite "
               "manager|worker|operator|member NAME\n";
  return code;
}

result<action> prepare_init(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  return action{[args](context& ctx) { return init_cluster(ctx, args); }};
}

} // namespace

const command init_command_info{
  .name = "init",
  .brief = "make this machine the first manager of a cluster",
  .synopsis = "[options]",
  .text
  = "Writes the config file, creates the cluster's TLS keys, and makes you an\n"
    "admin. If the systemd service is installed, run it as root: it starts\n"
    "the service. Otherwise it prints the command that starts the node.\n"
    "\n"
    "A single node on this machine keeps its tasks. The command is safe to\n"
    "repeat, and never overwrites a config file that you have edited.\n"
    "\n"
    "Example: coppice init --address 10.0.0.1\n",
  .declare = declare_init,
  .prepare = prepare_init,
  .remote = false,
};

} // namespace coppice
