// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "bench/support/bench_cluster.hpp"

#include "bench/support/workload.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/request/product_route.hpp"
#include "tls/keyring.hpp"
#include "tls/renewal.hpp"

#include <algorithm>
#include <map>
#include <stdexcept>

namespace coppice::bench {

using namespace coppice::test;

namespace {

std::map<std::string, std::string> manager_settings(const shape& x) {
  std::map<std::string, std::string> out{
    {"node.roles", x.http_port == 0 ? "manager" : "manager,gateway"},
    {"cluster.shards", std::to_string(x.shards)}};
  if (x.http_port != 0) {
    out["http.listen"] = "127.0.0.1:" + std::to_string(x.http_port);
    out["http.dashboard"] = "127.0.0.1:0";
  }
  return out;
}

std::vector<std::string> manager_names(const shape& x) {
  std::vector<std::string> names;
  for (size_t i = 0; i < x.managers; ++i)
    names.emplace_back(1, static_cast<char>('a' + i));
  return names;
}

proto::TaskSpec first_task(const std::string& product) {
  auto x = noop();
  x.set_product(product);
  return x;
}

} // namespace

std::vector<std::string> spread_products(uint32_t shards) {
  std::vector<std::string> out;
  for (auto n = 0; out.size() < shards; ++n) {
    auto name = "runnable-" + std::to_string(n);
    if (first_shard(name, shards) == out.size())
      out.push_back(std::move(name));
  }
  return out;
}

shape parse_shape(const std::string& x) {
  for (const size_t managers : {1, 3}) {
    if (shape secure{managers, 1, true}; to_string(secure) == x)
      return secure;
    for (uint32_t shards = 1; shards <= 64; ++shards)
      if (shape plain{managers, shards}; to_string(plain) == x)
        return plain;
  }
  throw std::runtime_error{"'" + x + "' is no shape such as 1, 3x2 or 3t"};
}

std::string to_string(const shape& x) {
  auto managers = std::to_string(x.managers) + (x.has_tls ? "t" : "");
  return x.shards == 1 ? managers : managers + "x" + std::to_string(x.shards);
}

// -- constructors, destructors, and assignment operators ----------------------

bench_cluster::bench_cluster(const shape& x)
  : shape_(x),
    products_(spread_products(x.shards)),
    managers_(manager_settings(x), manager_names(x), nullptr, x.binary) {
  if (x.has_tls)
    make_credentials();
  managers_.start();
  client_ = managers_.connect_to_all();
  worker_
    = std::make_unique<real_node>(folder(), "worker",
                                  std::map<std::string, std::string>{
                                    {"node.roles", "worker"},
                                    {"worker.slots", "1000"},
                                    {"worker.managers", managers_.addresses()}},
                                  x.binary);
  worker_->start();
  for (auto& product : products_)
    await_end(*client_, submit(*client_, {first_task(product)}).at(0));
  if (!eventually([&] { return at_rest(*client_); }))
    throw std::runtime_error{"the managers do not come to rest"};
  connect_to_leader();
}

bench_cluster::~bench_cluster() {
  client_.reset();
  worker_->kill_both();
  for (auto& x : managers_.nodes)
    x->kill_both();
}

// -- modifiers ----------------------------------------------------------------

double bench_cluster::restart_managers() {
  for (auto& x : managers_.nodes)
    x->kill_both();
  auto begin = clock_type::now();
  managers_.start();
  submit(*client_, {first_task(products_.front())});
  return seconds_since(begin);
}

void bench_cluster::connect_to_leader() {
  auto& first = leader();
  std::vector<host_port> others;
  for (auto& x : managers_.nodes)
    if (x.get() != &first)
      others.push_back({"127.0.0.1", x->port()});
  auto options = connect(first, std::move(others))->options();
  if (shape_.has_tls)
    options.credential = folder() / "client.tls" / tls::credential_file_name;
  client_ = std::make_unique<client>(std::move(options));
  await_end(*client_, submit(*client_, {first_task(products_.front())}).at(0));
}

void bench_cluster::make_credentials() {
  tls::dates when{wall_clock_ms(), std::chrono::hours{24}};
  auto first = tls::found_cluster("a", {}, when).value();
  auto make = [&](proto::Identity::Kind kind, const std::string& name) {
    proto::Identity holder;
    holder.set_kind(kind);
    holder.set_name(name);
    if (kind == proto::Identity::CLIENT)
      holder.set_role(proto::ADMIN);
    auto key = tls::make_key();
    auto granted
      = tls::grant(first, {holder, key, {}, when.now, when.validity});
    tls::save_private_file(folder() / (name + ".tls")
                             / tls::credential_file_name,
                           tls::private_pem(key) + granted.value())
      .value();
  };
  for (auto& name : manager_names(shape_))
    make(proto::Identity::MANAGER, name);
  make(proto::Identity::WORKER, "worker");
  make(proto::Identity::CLIENT, "client");
}

// -- properties ---------------------------------------------------------------

work_done bench_cluster::work() const {
  work_done sum;
  for (auto& x : managers_.nodes)
    if (auto pid = x->node_pid())
      sum = sum + work_of(*pid);
  return sum;
}

bool bench_cluster::at_rest(client& c) const {
  std::map<std::string, int> leads;
  for (auto& x : managers_.nodes)
    leads[x->name()] = 0;
  auto look_at = [&](const std::string& group) {
    size_t voters = 0;
    for (auto& x : managers_of(c, group)) {
      auto leader = x.role() == proto::Manager::LEADER;
      leads[x.name()] += leader ? 1 : 0;
      voters += x.connected() && (leader || x.role() == proto::Manager::VOTER);
    }
    return voters == shape_.managers;
  };
  if (!look_at("cluster"))
    return false;
  for (uint32_t i = 0; i < shape_.shards; ++i)
    if (!look_at("shard-" + std::to_string(i)))
      return false;
  // A manager with two more leads than another one is about to hand one over.
  auto [least, most]
    = std::minmax_element(leads.begin(), leads.end(),
                          [](auto& x, auto& y) { return x.second < y.second; });
  return most->second - least->second < 2;
}

} // namespace coppice::bench
