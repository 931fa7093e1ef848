// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/guarded_scribe.hpp"

#include "runtime/link/bulk_messages.hpp"
#include "tls/handshake_errors.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

namespace coppice::net {

namespace {

/// Returns a name that no connection has had before.
caf::io::connection_handle next_handle() {
  // Above all descriptors, by which CAF names its own connections.
  static std::atomic<int64_t> last{int64_t{1} << 32};
  return caf::io::connection_handle::from_int(++last);
}

link_policy::rw_state state_after(tls::progress x) {
  return x == tls::progress::closed || x == tls::progress::failed
           ? link_policy::rw_state::failure
           : link_policy::rw_state::success;
}

} // namespace

link_policy::rw_state link_policy::read_some(size_t& count, native_socket fd,
                                             void* to, size_t size) {
  return tls_.is_secure() ? state_after(tls_.read(to, size, count))
                          : plain_.read_some(count, fd, to, size);
}

link_policy::rw_state link_policy::write_some(size_t& count, native_socket fd,
                                              const void* from, size_t size) {
  if (!tls_.is_secure())
    return plain_.write_some(count, fd, from, size);
  // Each call writes one record. After so many, other connections have a turn.
  constexpr size_t most_at_once = 256 << 10;
  auto state = tls::progress::done;
  size_t n = 0;
  for (count = 0;
       count < std::min(size, most_at_once) && state == tls::progress::done;
       count += n)
    state = tls_.write(static_cast<const char*>(from) + count, size - count, n);
  return state_after(state);
}

guarded_scribe::guarded_scribe(caf::io::network::default_multiplexer& mx,
                               tls::link line,
                               std::optional<frame_guard::side> side,
                               std::function<void(std::string)> on_refusal)
  : caf::io::scribe(next_handle()),
    stream_(mx, line.socket.release(), std::move(line.io)),
    link_(side),
    on_refusal_(std::move(on_refusal)) {
  // nop
}

void guarded_scribe::configure_read(caf::io::receive_policy::config x) {
  stream_.configure_read(
    link_ ? caf::io::receive_policy::exactly(link_->wanted()) : x);
  if (!std::exchange(launched_, true))
    stream_.start(this);
}

void guarded_scribe::ack_writes(bool enable) {
  stream_.ack_writes(enable);
}

std::vector<char>& guarded_scribe::wr_buf() {
  has_written_bulk = false;
  frame_at_ = stream_.wr_buf().size();
  return stream_.wr_buf();
}

std::vector<char>& guarded_scribe::rd_buf() {
  return link_ ? input_ : stream_.rd_buf();
}

void guarded_scribe::graceful_shutdown() {
  stream_.graceful_shutdown();
  detach(&stream_.backend(), false);
}

void guarded_scribe::flush() {
  auto at = std::exchange(frame_at_, std::nullopt);
  if (link_ && at)
    link_->send(stream_.wr_buf(), has_written_bulk ? at : std::nullopt,
                link_time());
  stream_.flush(this);
}

std::string guarded_scribe::addr() const {
  auto x = caf::io::network::remote_addr_of_fd(stream_.fd());
  return x ? *x : std::string{};
}

uint16_t guarded_scribe::port() const {
  auto x = caf::io::network::remote_port_of_fd(stream_.fd());
  return x ? *x : uint16_t{0};
}

void guarded_scribe::add_to_loop() {
  stream_.activate(this);
}

void guarded_scribe::remove_from_loop() {
  stream_.passivate();
}

bool guarded_scribe::consume(caf::execution_unit* ctx, const void* data,
                             size_t size) {
  auto* bytes = static_cast<const char*>(data);
  if (auto tell = std::exchange(on_refusal_, nullptr);
      tell && *bytes == tls::alert_byte)
    tell(tls::explain_refusal({bytes, size}));
  if (!link_ || detached())
    return scribe::consume(ctx, data, size);
  auto frame = link_->receive({bytes, size}, stream_.wr_buf(), link_time());
  configure_read({});
  flush();
  std::string_view all = frame;
  auto header = all.substr(0, frame_header::size);
  return pass_on(ctx, header) && pass_on(ctx, all.substr(header.size()));
}

bool guarded_scribe::pass_on(caf::execution_unit* ctx, std::string_view bytes) {
  input_.assign(bytes.begin(), bytes.end());
  return bytes.empty() || scribe::consume(ctx, input_.data(), input_.size());
}

} // namespace coppice::net
