// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_port.hpp"

#include "actors/links/client_port.hpp"
#include "actors/links/enrolment.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/fill/shell_value.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/fleet_invitation.hpp"
#include "tls/local_socket.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/send.hpp>

#include <fcntl.h>

#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns the commands that turn on TLS and invite a person, up to the name.
/// Empty unless the node is a whole cluster: they would cut off other nodes.
std::string advice_for_strangers(const node_config& x, uint16_t port) {
  if (!x.node.roles.manager || !x.node.roles.worker
      || x.cluster.managers.size() > 1)
    return {};
  const host_port address{x.node.listen.host, port};
  auto connect = address == node_config{}.node.listen
                   ? ""
                   : " --connect " + to_string(address);
  auto folder = with_backslashes(x.tls_folder().string(), "\"$`\\");
  return "to let you run any command here, an admin runs as one of them: "
         "coppice tls create --node "
         + x.node.id + " --dir \"" + folder + "\" && coppice regenerate "
         + x.node.id + " --wait" + connect + " && coppice invite" + connect
         + " operator ";
}

} // namespace

node_port::node_port(caf::actor_system& sys, const node_config& config,
                     const node_start& start)
  : sys_(sys),
    config_(config),
    keys_(start.security.keys),
    stop_(start.stop),
    network_(start.network) {
  options_.version = COPPICE_VERSION;
  options_.has_task_users = start.security.commands.user.has_value();
}

api_actor node_port::start_keeper() {
  auto& roles = config_.node.roles;
  if (!keys_ && (network_ || !(roles.manager || roles.gateway)))
    return {};
  trust_keeper_options options{keys_, hosts_of(config_), config_.tls.validity};
  options.dir = config_.tls_folder();
  // Managers check in more often: there are few of them, and all other nodes
  // reach the cluster through them.
  if (roles.manager)
    options.interval = std::chrono::milliseconds{500};
  if (keys_ && config_.cluster.has_saved_managers)
    options.managers_file = config_.managers_file();
  if (!config_.fleet().empty())
    options.join_again = [this] {
      auto own = enrol_in_fleet(config_, {});
      if (!own && own.error().code != ec::unreachable)
        give_up(own.error().message);
      return own;
    };
  if (keys_)
    trust_keeper_state::report(renew_manager_credential(options));
  keeper_ = sys_.spawn<caf::detached>(trust_keeper, std::move(options));
  return caf::actor_cast<api_actor>(keeper_);
}

result<uint16_t> node_port::listen(const directory_impl& published) {
  directory_ = published;
  auto& [host, port] = config_.node.listen;
  if (network_) {
    network_->listen(caf::actor_cast<caf::strong_actor_ptr>(published),
                     sys_.message_types(published));
    return port_number_ = port;
  }
  auto fd = caf::io::network::new_tcp_acceptor_impl(port, host.c_str(), true);
  if (!fd)
    return error{ec::system_failure, sys_.render(fd.error())};
  options_.port = unique_fd{*fd};
  auto number = caf::io::network::local_port_of_fd(*fd);
  if (!number || ::fcntl(*fd, F_SETFL, O_NONBLOCK) != 0)
    return error{ec::system_failure, std::strerror(errno)};
  std::vector<std::string> names;
  if (keys_ || options_.has_task_users)
    names.push_back(address_for_commands());
  if (keys_)
    names.push_back(tls::socket_beside(*fd));
  for (auto& name : names)
    options_.local.push_back(COPPICE_TRY(tls::listen_locally(name)));
  return port_number_ = *number;
}

result<> node_port::serve(const trust_keeper_contacts& place) {
  if (keeper_)
    caf::anon_send(keeper_, place);
  if (network_)
    return ok();
  options_.keys = keys_;
  options_.is_insecure = config_.node.insecure;
  options_.advice = advice_for_strangers(config_, port_number_);
  options_.on_node = [this](tls::link x) {
    net::adopt(sys_, std::move(x), port_number_,
               caf::actor_cast<caf::strong_actor_ptr>(directory_),
               sys_.message_types(directory_));
  };
  options_.on_client = [this, place](tls::link x, proto::Identity who) {
    auto own = caf::actor_cast<api_actor>(directory_);
    // Tasks have no credential to reach a manager with.
    auto forwards = !x.io.is_secure() && !config_.node.roles.manager;
    if (x.io.is_secure())
      caf::anon_send(keeper_, client_seen{x.io.peer()});
    else
      who.set_fleet(config_.fleet());
    net::serve_client(sys_, std::move(x), who,
                      {own, forwards ? place.cluster : own, config_.node.id});
  };
  options_.on_join = [this](auto& x) { return answer_join(x); };
  lobby_ = COPPICE_TRY(tls::lobby::open(std::move(options_)));
  return ok();
}

result<std::string> node_port::answer_join(const proto::JoinRequest& x) const {
  auto keys = keys_->get();
  if (!keys->own.issuer_secret)
    return error{ec::invalid_argument, "this node is not a manager"};
  if (!x.name().empty())
    return tls::admit_to_fleet(keys->own, x, keys->trust,
                               {wall_clock_ms(), config_.tls.validity});
  auto granted = invitations_of(*keys_).redeem(
    keys->own, x, keys->trust, {wall_clock_ms(), config_.tls.validity});
  if (!granted)
    return granted;
  auto row = tls::row_of(tls::read_certificates(granted.value()).front());
  log::info("{} has used its invitation", describe(row.holder()));
  caf::anon_send(keeper_, client_seen{std::move(row)});
  return granted;
}

caf::io::middleman_actor
node_port::make_dialler(std::chrono::milliseconds patience) const {
  if (network_)
    return network_->make_dialler(patience);
  auto on_dial_error = [this](const std::string& address, std::string why) {
    if (!keys_ && has_credential(config_))
      why = "it accepts only TLS; restart this node, to use its credential";
    if (!config_.fleet().empty()
        && why == revocation_message(keys_->get()->own.holder()))
      return give_up(why);
    tls::complain("cannot connect to " + address + ": " + why);
  };
  return net::spawn_middleman(sys_, patience,
                              {keys_, on_dial_error, config_.node.insecure});
}

net::node_prober node_port::make_prober() const {
  return network_ ? network_->make_prober() : net::thread_prober(sys_);
}

std::string node_port::address_for_commands() const {
  if (keys_ || options_.has_task_users)
    return tls::socket_of_node(config_.data.dir);
  auto& managers = config_.worker.managers;
  return to_string(managers.empty()
                     ? host_port{config_.node.listen.host, port_number_}
                     : managers.front());
}

void node_port::give_up(const std::string& why) const {
  tls::complain("this node leaves its fleet: " + why);
  stop_();
}

} // namespace coppice
