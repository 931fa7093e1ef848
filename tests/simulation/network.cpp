// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/network.hpp"

#include "config/node/values.hpp"

#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/send.hpp>

#include <deque>

namespace coppice::sim {

/// One direction of a connection.
struct byte_stream {
  /// An empty packet closes the stream.
  void write(duration latency, std::vector<char> bytes) {
    if (std::exchange(is_closed, is_closed || bytes.empty()))
      return;
    packets.emplace_back(now() + latency, std::move(bytes));
    notify(this);
  }

  uint16_t from = 0;
  uint16_t to = 0;
  bool is_closed = false;
  std::deque<std::pair<duration, std::vector<char>>> packets{};
};

namespace {

using stream_ptr = std::shared_ptr<byte_stream>;

class memory_scribe : public caf::io::scribe {
public:
  memory_scribe(network& net, stream_ptr in, stream_ptr out)
    : scribe(caf::io::connection_handle::from_int(++last_handle)),
      net_(net),
      in_(std::move(in)),
      out_(std::move(out)) {}

  void configure_read(caf::io::receive_policy::config x) override {
    wanted_ = x.second;
    if (!std::exchange(unit_, &parent()->backend()))
      spawn(this_process(),
            [self = caf::intrusive_ptr{this}] { self->read_all(); });
  }

  void flush() override {
    if (!written_.empty())
      out_->write(net_.draw_latency(), std::exchange(written_, {}));
  }

  void graceful_shutdown() override {
    close(false);
  }

  std::vector<char>& wr_buf() override {
    return written_;
  }

  std::vector<char>& rd_buf() override {
    return frame_;
  }

  std::string addr() const override {
    return "127.0.0.1";
  }

  uint16_t port() const override {
    return out_->to;
  }

  void ack_writes(bool) override {}

  void add_to_loop() override {}

  void remove_from_loop() override {}

private:
  void close(bool notifies_broker) {
    out_->write(net_.draw_latency(), {});
    notify(in_.get());
    detach(unit_, notifies_broker);
  }

  void read_all() {
    while (!detached()) {
      auto due = in_->packets.empty()
                   ? never
                   : std::max(in_->packets.front().first,
                              net_.cut_until(in_->from, in_->to));
      if (due > now()) {
        wait(in_.get(), due);
        continue;
      }
      auto bytes = std::move(in_->packets.front().second);
      in_->packets.pop_front();
      if (bytes.empty())
        return close(true);
      arrived_.append(bytes.data(), bytes.size());
      while (!detached() && arrived_.size() >= wanted_) {
        frame_.assign(arrived_.data(), arrived_.data() + wanted_);
        arrived_.erase(0, wanted_);
        consume(unit_, frame_.data(), frame_.size());
      }
    }
  }

  static inline int64_t last_handle = 0;

  network& net_;
  stream_ptr in_;
  stream_ptr out_;
  caf::execution_unit* unit_ = nullptr;
  size_t wanted_ = 0;
  std::string arrived_;
  std::vector<char> frame_;
  std::vector<char> written_;
};

class dialler : public caf::io::middleman_actor_impl {
public:
  dialler(caf::actor_config& cfg, caf::actor broker, network_port* own,
          duration timeout)
    : middleman_actor_impl(cfg, std::move(broker)),
      own_(own),
      timeout_(timeout) {}

protected:
  caf::expected<caf::io::scribe_ptr> connect(const std::string&,
                                             uint16_t port) override {
    return own_->dial(port, timeout_);
  }

private:
  network_port* own_;
  duration timeout_;
};

} // namespace

// -- network ------------------------------------------------------------------

void network::cut(uint16_t from, uint16_t to, duration time) {
  cuts_[{from, to}] = std::max(cut_until(from, to), now() + time);
}

void network::reset(uint16_t host) {
  for (auto& x : streams_)
    if (!x->is_closed && (x->from == host || x->to == host)) {
      x->packets.clear();
      x->write(draw_latency(), {});
    }
}

void network::close(uint16_t host) {
  listeners_.erase(host);
  for (auto& x : streams_)
    if (x->from == host)
      x->write(draw_latency(), {});
}

// -- network_port -------------------------------------------------------------

void network_port::listen(caf::strong_actor_ptr whom,
                          std::set<std::string> interface) {
  published_ = std::move(whom);
  interface_ = std::move(interface);
  net_.listeners_[host_] = this;
}

caf::io::middleman_actor
network_port::make_dialler(std::chrono::milliseconds deadline) {
  return caf::actor_cast<caf::io::middleman_actor>(
    sys_.spawn<dialler, caf::detached + caf::hidden>(broker(), this, deadline));
}

net::node_prober network_port::make_prober() {
  return [this](const std::string& address, const auto& f) {
    spawn(this_process(), [this, address, f] {
      f(probe(parse_host_port(address).value().port, 500ms));
    });
  };
}

net::probe_result network_port::probe(uint16_t to, duration timeout) {
  auto blocked
    = std::max({net_.cut_until(host_, to), net_.cut_until(to, host_), now()})
      - now();
  sleep_for(std::min(blocked, timeout) + net_.draw_latency());
  if (blocked > timeout)
    return net::probe_result::unreachable;
  return net_.listeners_.contains(to) ? net::probe_result::reached
                                      : net::probe_result::refused;
}

caf::expected<caf::io::scribe_ptr> network_port::dial(uint16_t to,
                                                      duration timeout) {
  if (probe(to, timeout) != net::probe_result::reached)
    return caf::make_error(caf::sec::cannot_connect_to_node);
  auto out = std::make_shared<byte_stream>(byte_stream{host_, to});
  auto in = std::make_shared<byte_stream>(byte_stream{to, host_});
  net_.streams_.insert(net_.streams_.end(), {out, in});
  auto& peer = *net_.listeners_.at(to);
  caf::anon_send(
    peer.broker(), caf::publish_atom::value,
    caf::io::scribe_ptr{caf::make_counted<memory_scribe>(net_, out, in)}, to,
    peer.published_, peer.interface_);
  return caf::io::scribe_ptr{caf::make_counted<memory_scribe>(net_, in, out)};
}

caf::actor network_port::broker() const {
  return sys_.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
}

} // namespace coppice::sim
