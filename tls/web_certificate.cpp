// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/web_certificate.hpp"

#include "runtime/os/files.hpp"

#include <algorithm>

namespace coppice::tls {

namespace {

/// Counts the lines that begin or end a certificate.
size_t count_borders(std::string_view text) {
  constexpr std::string_view border = "CERTIFICATE-----";
  size_t n = 0;
  for (auto at = text.find(border); at != text.npos;
       at = text.find(border, at + 1))
    ++n;
  return n;
}

} // namespace

result<std::shared_ptr<web_certificate>> web_certificate::open(files x) {
  std::shared_ptr<web_certificate> out{new web_certificate{std::move(x)}};
  if (auto done = out->read(); !done)
    return done.error();
  return out;
}

context web_certificate::get() {
  std::lock_guard guard{mutex_};
  look();
  return context_;
}

std::optional<std::string> web_certificate::trouble(int64_t now) {
  constexpr int64_t two_weeks_ms = int64_t{14} * 86'400'000;
  std::lock_guard guard{mutex_};
  look();
  if (!outcome_)
    return "HTTPS goes on with the last certificate: "
           + outcome_.error().message;
  if (!is_whole_)
    return files_.chain.string() + " has a damaged certificate";
  // Tools renew when a third of the time is left.
  auto ends = expires_at(own_);
  if (ends - now > std::min(two_weeks_ms, (ends - issued_at(own_)) / 4))
    return std::nullopt;
  return "the certificate in " + files_.chain.string()
         + (ends > now ? " expires at " : " expired at ") + minute_of(ends);
}

void web_certificate::look() {
  auto now = std::chrono::steady_clock::now();
  if (now < next_look_)
    return;
  next_look_ = now + std::chrono::seconds{1};
  outcome_ = read();
}

result<> web_certificate::read() {
  auto chain_text = read_file(files_.chain);
  auto key_text = read_file(files_.key);
  if (!chain_text || !key_text)
    return (chain_text ? key_text : chain_text).error();
  auto text = chain_text.value() + key_text.value();
  if (context_ && text == text_)
    return ok();
  auto chain = read_certificates(chain_text.value());
  auto secrets = read_private_keys(key_text.value());
  auto refuse = [](const std::filesystem::path& file, const std::string& why) {
    return error{ec::invalid_argument, file.string() + ' ' + why};
  };
  if (chain.empty())
    return refuse(files_.chain, "has no certificate in PEM format");
  // A gateway that has nothing better serves what can be read.
  auto is_whole = count_borders(chain_text.value()) == 2 * chain.size();
  if (!is_whole && is_whole_)
    return refuse(files_.chain, "has a damaged certificate");
  if (secrets.empty())
    return refuse(files_.key,
                  "has no private key in PEM format without a password");
  if (!is_same_key(secrets.front(), key_of(chain.front())))
    return refuse(files_.key, "is not the key of the first certificate in "
                                + files_.chain.string());
  auto made = web_context(secrets.front(), chain);
  if (!made)
    return refuse(files_.chain, "cannot be used: " + made.error().message);
  context_ = std::move(made.value());
  own_ = chain.front();
  is_whole_ = is_whole;
  text_ = std::move(text);
  return ok();
}

} // namespace coppice::tls
