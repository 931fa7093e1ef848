// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/read_ahead.hpp"
#include "runtime/link/sliced_link.hpp"
#include "tls/session.hpp"

#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/stream_impl.hpp>
#include <caf/io/receive_policy.hpp>
#include <caf/io/scribe.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace coppice::net {

/// Returns the time for a `bulk_window`.
inline bulk_window::time link_time() {
  return std::chrono::floor<bulk_window::time>(
    std::chrono::steady_clock::now().time_since_epoch());
}

/// Reads and writes for CAF, with TLS or without.
class link_policy {
public:
  using native_socket = caf::io::network::native_socket;
  using rw_state = caf::io::network::rw_state;

  explicit link_policy(tls::session x) : tls_(std::move(x)) {}

  rw_state read_some(size_t& count, native_socket fd, void* to, size_t size);

  rw_state write_some(size_t& count, native_socket fd, const void* from,
                      size_t size);

  bool must_read_more(native_socket fd, size_t size) const {
    return plain_.must_read_more(fd, size) || tls_.has_input();
  }

private:
  read_ahead plain_;
  tls::session tls_;
};

/// A connection that has a `sliced_link` between the socket and CAF.
///
/// CAF names a connection by its descriptor, and removes the name from its
/// tables some time after the descriptor was closed. A new connection that has
/// the same descriptor by then loses its entry: its messages have no sender, so
/// its requests are never answered, it sends no heartbeats, and nobody is told
/// when it ends. Guarded connections therefore have unique names.
class guarded_scribe : public caf::io::scribe {
public:
  /// @param side Absent if it does not speak BASP.
  /// @param on_refusal Gets the reason if the other end refuses; may be null.
  guarded_scribe(caf::io::network::default_multiplexer& mx, tls::link line,
                 std::optional<frame_guard::side> side,
                 std::function<void(std::string)> on_refusal = nullptr);

  void configure_read(caf::io::receive_policy::config x) override;

  void ack_writes(bool enable) override;

  std::vector<char>& wr_buf() override;

  std::vector<char>& rd_buf() override;

  void graceful_shutdown() override;

  void flush() override;

  std::string addr() const override;

  uint16_t port() const override;

  void add_to_loop() override;

  void remove_from_loop() override;

  bool consume(caf::execution_unit* ctx, const void* data,
               size_t size) override;

private:
  /// Gives CAF a header or a payload. Returns whether it wants more.
  bool pass_on(caf::execution_unit* ctx, std::string_view bytes);

  caf::io::network::stream_impl<link_policy> stream_;
  std::optional<sliced_link> link_;
  /// What CAF is reading, if there is a *link_*.
  std::vector<char> input_;
  /// Where the frame begins that CAF is writing.
  std::optional<size_t> frame_at_;
  /// Null after the first input.
  std::function<void(std::string)> on_refusal_;
  bool launched_ = false;
};

} // namespace coppice::net
