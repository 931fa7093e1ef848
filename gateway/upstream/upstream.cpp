// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/upstream.hpp"

#include "gateway/upstream/upstream_link.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice::forward {

upstreams::upstreams(std::shared_ptr<boost::asio::io_context> io,
                     upstream_limits limits, tls::keyring_ptr keys,
                     bool checks_accounts)
  : core_(std::make_shared<core>()) {
  core_->io = std::move(io);
  core_->limits = limits;
  core_->keys = std::move(keys);
  core_->checks_accounts = checks_accounts;
}

upstreams::~upstreams() {
  close();
}

upstream_ptr upstreams::deliver(delivery x,
                                std::shared_ptr<delivery_listener> to) {
  auto link = x.fresh ? nullptr : core_->take_idle(x.address);
  if (!link) {
    link = std::make_shared<upstream_link>(core_, x.address);
    core_->all.insert(link);
  }
  link->deliver(std::move(x), std::move(to));
  return link;
}

upstream_ptr upstreams::knock(std::string address,
                              std::chrono::milliseconds patience,
                              std::shared_ptr<delivery_listener> to) {
  auto link = std::make_shared<upstream_link>(core_, address);
  core_->all.insert(link);
  link->knock(patience, std::move(to));
  return link;
}

void upstreams::sweep() {
  auto now = std::chrono::steady_clock::now();
  if (now < core_->next_sweep)
    return;
  // With thousands of idle streams, a look at each is worth more than
  // precision.
  auto n = std::min<int64_t>(std::ssize(core_->all), 10'000);
  core_->next_sweep = now + n * std::chrono::microseconds{50};
  std::vector<std::shared_ptr<upstream_link>> late;
  for (auto& link : core_->all)
    if (link->is_late(now))
      late.push_back(link);
  for (auto& link : late)
    link->on_deadline();
}

void upstreams::close() {
  for (auto& link : std::exchange(core_->all, {}))
    link->abandon();
  core_->idle.clear();
}

size_t upstreams::size() const {
  return core_->all.size();
}

std::shared_ptr<upstream_link>
upstreams::core::take_idle(const std::string& address) {
  auto found = idle.find(address);
  if (found == idle.end() || found->second.empty())
    return nullptr;
  // The one that was used last, so that the others can age and go.
  auto link = std::move(found->second.back());
  found->second.pop_back();
  return link;
}

bool upstreams::core::put_idle(std::shared_ptr<upstream_link> x) {
  auto& links = idle[x->address()];
  if (links.size()
      >= (x->is_to_listener() ? limits.idle_at_listener : limits.idle))
    return false;
  links.push_back(std::move(x));
  return true;
}

void upstreams::core::forget(const std::shared_ptr<upstream_link>& x) {
  all.erase(x);
  auto found = idle.find(x->address());
  if (found == idle.end())
    return;
  std::erase(found->second, x);
  if (found->second.empty())
    idle.erase(found);
}

} // namespace coppice::forward
