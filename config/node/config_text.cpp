// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/config_text.hpp"

#include <sstream>

namespace coppice {

namespace {

/// Returns all addresses of the machine, so that its own clients find the node
/// at their default address.
std::string everywhere(const node_outline& x, uint16_t port) {
  auto is_v6 = x.address.host.find(':') != std::string::npos;
  return to_string(host_port{is_v6 ? "::" : "0.0.0.0", port});
}

std::string quoted_path(const std::filesystem::path& x) {
  auto text = x.string();
  if (text.find_first_of(" \t#;'\"") == std::string::npos)
    return text;
  auto quote = text.find('"') == std::string::npos ? '"' : '\'';
  return quote + text + quote;
}

void add_node_section(const node_outline& x, std::ostream& out) {
  out << "[node]\nid = " << x.id
      << "\n# Any of manager, worker and gateway.\nroles = "
      << (x.is_manager ? "manager,worker,gateway" : "worker") << '\n';
  if (x.address.host.empty())
    out << "# Only this machine can reach the node; 'coppice init' changes "
           "that.\n";
  else
    out << "# The port for nodes and clients, and how others reach it.\n"
        << "listen = " << everywhere(x, x.address.port)
        << "\nadvertise = " << to_string(x.address) << '\n';
}

void add_http_section(const node_outline& x, std::ostream& out) {
  const node_config::http_section usual;
  out << "\n[http]\n";
  if (!x.address.host.empty())
    out << "# The HTTP API and the dashboard.\n"
        << "listen = " << everywhere(x, usual.listen.port) << "\ndashboard = "
        << everywhere(x, usual.dashboard.value_or(host_port{}).port) << '\n';
  out << "# Users of this machine need a token, too.\nanonymous = no\n";
}

} // namespace

std::string config_text(const node_outline& x) {
  std::ostringstream out;
  out << "# Configuration of a Coppice node. 'coppice node --help' lists all "
         "options.\n# To apply a change: coppice regenerate "
      << x.id << "\n\n";
  add_node_section(x, out);
  out << "\n[data]\n# The node's TLS credential is beside it, in a folder that "
         "ends with .tls.\ndir = "
      << quoted_path(x.data) << '\n';
  if (!x.address.host.empty())
    out << "\n[cluster]\nname = " << x.cluster
        << "\n# The node learns the managers from the cluster.\n"
           "managers = auto\n";
  if (x.is_manager)
    add_http_section(x, out);
  out
    << "\n[worker]\n"
       "# Tasks at a time; by default, the number of cores.\n#slots = 4\n"
       "# GPUs for tasks: a list such as 0,1, or auto for all.\n#gpus = none\n"
       "# The account for commands, if the node runs as root. Members need "
       "one.\n"
    << (x.user.empty() ? "#user = nobody" : "user = " + x.user) << '\n';
  return out.str();
}

std::vector<std::string> missing_settings(const node_config& edited,
                                          const node_outline& wanted) {
  std::vector<std::string> out;
  auto need = [&](bool has, const std::string& key, const std::string& value) {
    if (!has)
      out.push_back(key + " = " + value);
  };
  auto& node = edited.node;
  auto address = node.advertise;
  if (address.port == 0)
    address.port = node.listen.port;
  need(node.id == wanted.id, "node.id", wanted.id);
  need(node.roles.manager == wanted.is_manager, "node.roles",
       wanted.is_manager ? "manager,worker,gateway" : "worker");
  need(!is_loopback(node.listen) || is_loopback(wanted.address), "node.listen",
       everywhere(wanted, wanted.address.port));
  need(address == wanted.address, "node.advertise", to_string(wanted.address));
  need(edited.cluster.name == wanted.cluster, "cluster.name", wanted.cluster);
  need(edited.cluster.has_saved_managers, "cluster.managers", "auto");
  need(!node.roles.gateway || !edited.http.anonymous, "http.anonymous", "no");
  return out;
}

} // namespace coppice
