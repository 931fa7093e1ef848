// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/keys.hpp"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstdlib>

namespace coppice::tls {

namespace {

/// For calls that fail only without memory or entropy. Nothing can be made safe
/// then, so the process ends.
void insist(bool has_worked) {
  if (!has_worked)
    std::abort();
}

const unsigned char* bytes_of(std::string_view x) {
  return reinterpret_cast<const unsigned char*>(x.data());
}

unsigned char* writable_bytes_of(std::string& x) {
  return reinterpret_cast<unsigned char*>(x.data());
}

template <class F>
std::string capture_bio_output(F write) {
  auto out = owned<BIO_free>(BIO_new(BIO_s_mem()));
  insist(out && write(out.get()) == 1);
  char* data = nullptr;
  auto size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<size_t>(size)};
}

/// Calls *read* for each block of PEM whose label ends with *label*.
template <auto Free, class T, class F>
std::vector<std::shared_ptr<T>>
read_blocks(std::string_view text, std::string_view label, F read) {
  constexpr std::string_view begin = "-----BEGIN ";
  std::vector<std::shared_ptr<T>> out;
  for (auto at = text.find(begin); at != text.npos;) {
    auto next = text.find(begin, at + 1);
    auto block = text.substr(at, next - at);
    at = next;
    if (!block.substr(0, block.find("-----", begin.size())).ends_with(label))
      continue;
    auto in = owned<BIO_free>(
      BIO_new_mem_buf(block.data(), static_cast<int>(block.size())));
    if (T* x = read(in.get()))
      out.emplace_back(x, Free);
  }
  ERR_clear_error();
  return out;
}

/// Password callback. Without one, OpenSSL would prompt on the terminal.
int give_password(char* to, int room, int, void* password) {
  auto* text = static_cast<const std::string*>(password);
  if (!text || text->empty())
    return -1;
  return static_cast<int>(text->copy(to, static_cast<size_t>(room)));
}

} // namespace

key make_key() {
  key x{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
  insist(x != nullptr);
  return x;
}

std::string random_bytes(size_t n) {
  std::string out(n, '\0');
  insist(RAND_bytes(writable_bytes_of(out), static_cast<int>(n)) == 1);
  return out;
}

std::string digest(std::string_view x) {
  std::string out(32, '\0');
  insist(EVP_Digest(x.data(), x.size(), writable_bytes_of(out), nullptr,
                    EVP_sha256(), nullptr)
         == 1);
  return out;
}

std::string sign(const key& by, std::string_view text) {
  auto work = owned<EVP_MD_CTX_free>(EVP_MD_CTX_new());
  auto size = static_cast<size_t>(EVP_PKEY_get_size(by.get()));
  std::string out(size, '\0');
  insist(
    EVP_DigestSignInit(work.get(), nullptr, EVP_sha256(), nullptr, by.get())
      == 1
    && EVP_DigestSign(work.get(), writable_bytes_of(out), &size, bytes_of(text),
                      text.size())
         == 1);
  out.resize(size);
  return out;
}

bool is_valid_signature(const key& by, std::string_view text,
                        std::string_view signature) {
  auto work = owned<EVP_MD_CTX_free>(EVP_MD_CTX_new());
  auto is_valid
    = by
      && EVP_DigestVerifyInit(work.get(), nullptr, EVP_sha256(), nullptr,
                              by.get())
           == 1
      && EVP_DigestVerify(work.get(), bytes_of(signature), signature.size(),
                          bytes_of(text), text.size())
           == 1;
  ERR_clear_error();
  return is_valid;
}

bool is_same_key(const key& x, const key& y) {
  auto is_same = x && y && EVP_PKEY_eq(x.get(), y.get()) == 1;
  ERR_clear_error();
  return is_same;
}

key key_of(const certificate& x) {
  return {X509_get_pubkey(x.get()), EVP_PKEY_free};
}

std::string to_pem(const certificate& x) {
  return capture_bio_output(
    [&](BIO* to) { return PEM_write_bio_X509(to, x.get()); });
}

std::string public_pem(const key& x) {
  return capture_bio_output(
    [&](BIO* to) { return PEM_write_bio_PUBKEY(to, x.get()); });
}

std::string private_pem(const key& x, const std::string& password) {
  return capture_bio_output([&](BIO* to) {
    return PEM_write_bio_PKCS8PrivateKey(
      to, x.get(), password.empty() ? nullptr : EVP_aes_256_cbc(),
      password.data(), static_cast<int>(password.size()), nullptr, nullptr);
  });
}

std::vector<certificate> read_certificates(std::string_view text) {
  return read_blocks<X509_free, X509>(text, "CERTIFICATE", [](BIO* in) {
    return PEM_read_bio_X509(in, nullptr, give_password, nullptr);
  });
}

std::vector<key> read_private_keys(std::string_view text,
                                   const std::string& password) {
  return read_blocks<EVP_PKEY_free, EVP_PKEY>(
    text, "PRIVATE KEY", [copy = password](BIO* in) mutable {
      return PEM_read_bio_PrivateKey(in, nullptr, give_password, &copy);
    });
}

key read_public_key(std::string_view text) {
  auto found
    = read_blocks<EVP_PKEY_free, EVP_PKEY>(text, "PUBLIC KEY", [](BIO* in) {
        return PEM_read_bio_PUBKEY(in, nullptr, give_password, nullptr);
      });
  char curve[16] = {};
  auto fits
    = found.size() == 1
      && EVP_PKEY_get_group_name(found[0].get(), curve, sizeof(curve), nullptr)
           == 1
      && std::string_view{curve} == "prime256v1";
  ERR_clear_error();
  return fits ? found[0] : nullptr;
}

} // namespace coppice::tls
