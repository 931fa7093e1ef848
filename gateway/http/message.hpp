// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// HTTP as the rest of the gateway sees it: no sockets, no Beast.

namespace coppice::http {

struct access_entry;

/// Headers. Those of a request have lower-case names.
using header_list = std::vector<std::pair<std::string, std::string>>;

/// Returns the value of the first header *name*; empty if there is none.
std::string_view find_header(const header_list& xs, std::string_view name);

/// A body that is still arriving; `exchange::receive` reads it.
struct upload {
  /// Absent if it comes in chunks.
  std::optional<uint64_t> length;
};

/// A request with its whole body, unless that is an upload.
struct request {
  /// As sent, such as "GET".
  std::string method;
  /// As sent: path and query, not decoded.
  std::string target;
  header_list headers;
  std::string body;
  /// Whether the connection is from this machine. That is also true of requests
  /// that a proxy on this machine forwards.
  bool from_loopback = false;
  /// Address of the sender, without the port.
  std::string peer{};
  /// Whether it came to the second port of the server.
  bool at_second_port = false;
  /// Whether it came to the public port of the server.
  bool at_public_port = false;
  /// Set if the body is streamed; *body* is empty then.
  std::optional<upload> streamed{};
  /// Null unless the server has `server_options::record`. For its thread only.
  std::shared_ptr<access_entry> entry{};
  bool is_http_1_0 = false;
  bool is_https = false;
  /// Set by the gateway; see `api::is_stranger`.
  bool from_stranger = false;
};

/// A part of what a client sends after the head of its request.
struct input {
  enum class state : uint8_t {
    more,
    /// This completes the body.
    last,
    /// The client is gone, or the server has refused the rest.
    broken,
  };

  /// Not empty while more will come.
  std::string bytes;
  state then = state::more;
};

/// An answer, or the head of one whose body comes in parts.
struct response {
  unsigned status = 200;
  /// Content-Type; empty for none.
  std::string type;
  /// Further headers, except those for the length of the body and for the
  /// connection, which the server adds.
  header_list headers;
  std::string body;
  /// Name of the operation for metrics; a constant, or empty.
  std::string_view operation{};
  /// Size of a body that comes in parts, if known: exactly this much must be
  /// sent. Without a body, the size that GET would return.
  std::optional<uint64_t> length{};
  /// Whether there is no body, whatever *length* says: for HEAD and 304.
  bool without_body = false;
  /// Whether the headers include a Date.
  bool dated = false;
  /// Whether the body comes in parts until the client has enough. Clients
  /// resume where they were cut off, so a server that stops need not wait.
  /// Proxies are told to pass each part on at once.
  bool endless = false;
};

/// The answer to one request. May be kept, and used from any thread; nothing
/// blocks. If dropped without an answer, it answers 500 itself, or cuts off a
/// body that was begun.
class exchange {
public:
  /// Called on the server's thread with whether a part was handed to the
  /// system. If not, the client is gone or the server stops: nothing else is
  /// sent.
  using listener = std::function<void(bool)>;

  /// Called on the server's thread, never from inside `receive`.
  using receiver = std::function<void(input)>;

  virtual ~exchange() = default;

  /// Answers; only the first answer counts.
  virtual void respond(response x) = 0;

  /// Answers with a head; the body follows by `send`. With the status 101 the
  /// connection becomes a tunnel: `send` and `receive` pass bytes unchanged.
  virtual void open(response head) = 0;

  /// Sends a part of the body, which is not empty.
  /// @param done Called once. Wait for it before the next part: until then,
  ///             parts stay in memory.
  virtual void send(std::string part, listener done) = 0;

  /// Completes the body.
  virtual void close() = 0;

  /// Reads the next part of an upload or a tunnel. The first call tells a
  /// client that waits for `100 Continue` to send.
  /// @param got Called once, unless the answer ends first. Wait for it before
  ///            the next call.
  virtual void receive(receiver got) {
    static_cast<void>(got);
  }

  /// Returns whether somebody may still want the answer. A client that goes
  /// away is noticed while a body is sent to it in parts.
  virtual bool is_open() const = 0;

  /// Calls *gone* on the server's thread, once, if the client goes away before
  /// its answer was sent. This has a cost, so use it for long waits only. A
  /// client that has already sent its next request is not watched.
  virtual void watch(std::function<void()> gone) {
    static_cast<void>(gone);
  }

  /// Returns whether the client is a process of root or of this user. Only for
  /// the server's thread. The first call on a connection asks the kernel.
  virtual bool is_from_owner() {
    return false;
  }

  /// Calls *is_allowed* on the server's thread each second until the answer
  /// ends, and closes the connection if it returns false.
  virtual void guard(std::function<bool()> is_allowed) {
    static_cast<void>(is_allowed);
  }

  /// Runs *f* on the server's thread. Dropped if the server ends before.
  virtual void run_at_server(std::function<void()> f) {
    f();
  }

  /// Calls *stops* on the server's thread, once, if the server stops or pauses
  /// before the answer begins or, if called after `open`, before it ends. For
  /// waits that would hold the server up.
  virtual void watch_server(std::function<void()> stops) {
    static_cast<void>(stops);
  }
};

using exchange_ptr = std::shared_ptr<exchange>;

/// Answers requests. Called on the server's thread: must not block.
using handler = std::function<void(request, exchange_ptr)>;

} // namespace coppice::http
