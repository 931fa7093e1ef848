// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/session.hpp"

#include "tls/handshake_errors.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>

namespace coppice::tls {

struct session::state {
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl{nullptr, SSL_free};
  int fd = -1;
  bool has_ended = false;
  std::optional<error> failure;
  /// Number of TLS records written with the current key.
  uint64_t written = 0;
  std::shared_ptr<void> held;
};

namespace {

/// AES-GCM is safe for about 2^24 records with one key, and OpenSSL does not
/// change the key by itself. Each write is one record.
constexpr uint64_t records_per_key = uint64_t{1} << 23;

bool should_retry_io(ssize_t n) {
  return n < 0 && (errno == EAGAIN || errno == EINTR);
}

session::state& state_of(BIO* x) {
  return *static_cast<session::state*>(BIO_get_data(x));
}

int bio_send(BIO* to, const char* data, int size) {
  BIO_clear_retry_flags(to);
  auto n
    = ::send(state_of(to).fd, data, static_cast<size_t>(size), MSG_NOSIGNAL);
  if (should_retry_io(n))
    BIO_set_retry_write(to);
  return static_cast<int>(n);
}

int bio_receive(BIO* from, char* data, int size) {
  BIO_clear_retry_flags(from);
  auto n = ::recv(state_of(from).fd, data, static_cast<size_t>(size), 0);
  if (should_retry_io(n))
    BIO_set_retry_read(from);
  state_of(from).has_ended = n == 0;
  return static_cast<int>(n);
}

long bio_control(BIO* x, int command, long, void*) {
  return command == BIO_CTRL_FLUSH
             || (command == BIO_CTRL_EOF && state_of(x).has_ended)
           ? 1
           : 0;
}

/// Returns a socket BIO that raises no SIGPIPE. OpenSSL's own uses write(2),
/// whose SIGPIPE would kill a client.
BIO_METHOD* quiet_socket() {
  static auto* method = [] {
    auto* x
      = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket");
    BIO_meth_set_write(x, bio_send);
    BIO_meth_set_read(x, bio_receive);
    BIO_meth_set_ctrl(x, bio_control);
    return x;
  }();
  return method;
}

/// Verification callback. Records why a certificate is rejected, because the
/// certificate is not available afterwards.
int note_refusal(int is_valid, X509_STORE_CTX* check) {
  if (is_valid == 1)
    return 1;
  auto* ssl = static_cast<SSL*>(
    X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  state_of(SSL_get_rbio(ssl)).failure = explain_certificate(
    X509_STORE_CTX_get_error(check), X509_STORE_CTX_get_current_cert(check));
  return 0;
}

progress outcome_of_call(ssize_t count, progress waiting, size_t& n) {
  n = count > 0 ? static_cast<size_t>(count) : 0;
  if (should_retry_io(count))
    return waiting;
  return count > 0 ? progress::done
                   : (count == 0 ? progress::closed : progress::failed);
}

} // namespace

session::session(int fd) : fd_(fd) {
  // nop
}

session::session(const context& how, int fd)
  : fd_(fd),
    state_(std::make_unique<state>()) {
  state_->fd = fd;
  state_->ssl.reset(SSL_new(how.get()));
  auto* ssl = state_->ssl.get();
  auto* socket = BIO_new(quiet_socket());
  BIO_set_data(socket, state_.get());
  BIO_set_init(socket, 1);
  SSL_set_bio(ssl, socket, socket);
  if (auto mode = SSL_get_verify_mode(ssl); mode != SSL_VERIFY_NONE)
    SSL_set_verify(ssl, mode, note_refusal);
  SSL_set_accept_state(ssl);
}

session::session(const context& how, int fd, std::string_view protocol)
  : session(how, fd) {
  auto offer = static_cast<char>(protocol.size()) + std::string{protocol};
  SSL_set_alpn_protos(state_->ssl.get(),
                      reinterpret_cast<const unsigned char*>(offer.data()),
                      static_cast<unsigned>(offer.size()));
  SSL_set_connect_state(state_->ssl.get());
}

session::session(session&&) noexcept = default;

session& session::operator=(session&&) noexcept = default;

session::~session() = default;

progress session::do_handshake() {
  if (!state_)
    return progress::done;
  ERR_clear_error();
  return outcome_of(SSL_do_handshake(state_->ssl.get()));
}

progress session::read(void* to, size_t size, size_t& n) {
  if (!state_)
    return outcome_of_call(::recv(fd_, to, size, 0), progress::wants_read, n);
  n = 0;
  ERR_clear_error();
  return outcome_of(SSL_read_ex(state_->ssl.get(), to, size, &n));
}

progress session::peek() {
  char first = 0;
  size_t n = 0;
  if (!state_)
    return outcome_of_call(::recv(fd_, &first, 1, MSG_PEEK),
                           progress::wants_read, n);
  ERR_clear_error();
  return outcome_of(SSL_peek_ex(state_->ssl.get(), &first, 1, &n));
}

progress session::write(const void* from, size_t size, size_t& n) {
  if (!state_)
    return outcome_of_call(::send(fd_, from, size, MSG_NOSIGNAL),
                           progress::wants_write, n);
  n = 0;
  auto* ssl = state_->ssl.get();
  ERR_clear_error();
  auto done = outcome_of(SSL_write_ex(ssl, from, size, &n));
  if (done != progress::done)
    return done;
  if (++state_->written >= records_per_key && SSL_version(ssl) >= TLS1_3_VERSION
      && SSL_key_update(ssl, SSL_KEY_UPDATE_NOT_REQUESTED) == 1)
    state_->written = 0;
  return done;
}

void session::send_close_notify() {
  if (!state_ || state_->failure
      || SSL_is_init_finished(state_->ssl.get()) != 1)
    return;
  SSL_shutdown(state_->ssl.get());
  ERR_clear_error();
}

void session::read_ahead() {
  if (state_)
    SSL_set_read_ahead(state_->ssl.get(), 1);
}

void session::hold(std::shared_ptr<void> x) {
  state_->held = std::move(x);
}

bool session::has_input() const {
  return state_ && SSL_has_pending(state_->ssl.get()) == 1;
}

error session::failure() const {
  if (state_ && state_->failure)
    return *state_->failure;
  return {ec::unreachable, "the connection was closed"};
}

std::string_view session::protocol() const {
  const unsigned char* data = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(state_->ssl.get(), &data, &size);
  return {reinterpret_cast<const char*>(data), size};
}

proto::CredentialRow session::peer() const {
  auto* ssl = state_->ssl.get();
  certificate own{SSL_get1_peer_certificate(ssl), X509_free};
  return own && SSL_get_verify_result(ssl) == X509_V_OK
           ? row_of(own)
           : proto::CredentialRow{};
}

uint32_t session::peer_authority() const {
  auto* chain = SSL_get0_verified_chain(state_->ssl.get());
  auto n = sk_X509_num(chain);
  return n > 0 ? generation_of(sk_X509_value(chain, n - 1)) : 0;
}

std::vector<certificate> session::shown() const {
  std::vector<certificate> out;
  auto* chain = SSL_get_peer_cert_chain(state_->ssl.get());
  for (auto i = 0; i < sk_X509_num(chain); ++i)
    if (auto* x = sk_X509_value(chain, i); X509_up_ref(x) == 1)
      out.emplace_back(x, X509_free);
  return out;
}

progress session::outcome_of(int code) {
  if (code == 1)
    return progress::done;
  switch (SSL_get_error(state_->ssl.get(), code)) {
    case SSL_ERROR_WANT_READ:
      return progress::wants_read;
    case SSL_ERROR_WANT_WRITE:
      return progress::wants_write;
    case SSL_ERROR_ZERO_RETURN:
      return progress::closed;
    default:
      if (!state_->failure)
        state_->failure = explain_failure(ERR_peek_error());
      ERR_clear_error();
      return progress::failed;
  }
}

} // namespace coppice::tls
