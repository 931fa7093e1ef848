// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The socket between the server of a terminal and a client. Each packet is a
// tag and its data.

#pragma once

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <optional>
#include <string>
#include <string_view>

namespace coppice::terminal_socket {

inline constexpr size_t max_data_bytes = size_t{16} << 10;

enum class tag : char {
  data = 'd',
  /// From a client: a `winsize`.
  window = 'w',
  /// The last packet from the server.
  ended = 'e',
  taken = 't',
};

struct packet {
  tag what;
  std::string data;
};

/// The name of the socket in a folder, whose own path may be too long for one.
class address {
public:
  explicit address(const std::string& folder)
    : folder_(::open(folder.c_str(), O_PATH | O_CLOEXEC)) {
    auto path
      = "/proc/self/fd/" + std::to_string(folder_.get()) + "/.coppice-terminal";
    path.copy(name_.sun_path, path.size());
  }

  /// Returns a new socket for which *use*, such as `bind`, has succeeded.
  unique_fd open(int (*use)(int, const sockaddr*, socklen_t)) const {
    unique_fd out{::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0)};
    if (use(out.get(), reinterpret_cast<const sockaddr*>(&name_), sizeof(name_))
        != 0)
      return {};
    return out;
  }

  void remove() const {
    ::unlink(name_.sun_path);
  }

private:
  unique_fd folder_;
  sockaddr_un name_{AF_UNIX, {}};
};

inline bool send(const unique_fd& to, tag what, std::string_view data = {}) {
  auto all = static_cast<char>(what) + std::string{data};
  return ::send(to.get(), all.data(), all.size(), MSG_NOSIGNAL) > 0;
}

/// @returns `nullopt` if the other end is gone.
inline std::optional<packet> receive(const unique_fd& from) {
  std::string all(max_data_bytes + 1, '\0');
  auto n = ::recv(from.get(), all.data(), all.size(), 0);
  // The other end has closed with unread packets; those that it sent remain.
  if (n < 0 && errno == ECONNRESET)
    n = ::recv(from.get(), all.data(), all.size(), 0);
  if (n <= 0)
    return std::nullopt;
  return packet{tag{all[0]}, all.substr(1, static_cast<size_t>(n) - 1)};
}

/// Returns the next bytes from a terminal; empty if there are none.
inline std::string read_some(int from) {
  std::string out(max_data_bytes, '\0');
  auto n = ::read(from, out.data(), out.size());
  out.resize(n > 0 ? static_cast<size_t>(n) : 0);
  return out;
}

} // namespace coppice::terminal_socket
