// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/web_certificate.hpp"

#include "runtime/access/trust_concerns.hpp"
#include "runtime/os/files.hpp"
#include "tls/site_files.hpp"

#include <algorithm>

namespace coppice::tls {

namespace {

std::string join_texts(const std::vector<std::string>& xs) {
  std::string out;
  for (auto& x : xs)
    out += x + '\n';
  return out;
}

/// Counts the lines that begin or end a certificate.
size_t count_pem_boundaries(std::string_view text) {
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
  COPPICE_TRY(out->read());
  return out;
}

context web_certificate::get() {
  std::lock_guard guard{mutex_};
  reload_if_due();
  return sites_.front().settings;
}

void web_certificate::expect_hosts(std::vector<std::string> xs) {
  std::lock_guard guard{mutex_};
  hosts_ = std::move(xs);
}

std::optional<std::string> web_certificate::trouble(int64_t now) {
  constexpr int64_t two_weeks_ms = int64_t{14} * 86'400'000;
  std::lock_guard guard{mutex_};
  reload_if_due();
  if (!outcome_)
    return "HTTPS continues with the previous certificate: "
           + outcome_.error().message;
  for (auto* x : {&chains_, &keys_})
    if (!x->problem().empty())
      return "HTTPS continues with the previous certificate of the affected "
             "site, if it had one: "
             + x->problem();
  if (!is_whole_)
    return files_.chain.string() + " has a damaged certificate";
  for (auto& [own, settings] : sites_) {
    // ACME clients renew when a third of the lifetime is left, so less than a
    // quarter means that renewal is failing.
    auto ends = expires_at(own);
    if (ends - now <= std::min(two_weeks_ms, (ends - issued_at(own)) / 4))
      return (sites_.size() > 1 ? "a certificate in " : "the certificate in ")
             + files_.chain.string()
             + (ends > now ? " expires at " : " expired at ")
             + format_utc_minute(ends);
  }
  auto lacking = hosts_;
  std::erase_if(lacking, [this](auto& host) {
    return std::ranges::any_of(sites_,
                               [&](auto& x) { return has_host(x.own, host); });
  });
  if (lacking.empty())
    return std::nullopt;
  return files_.chain.string() + " has no certificate for "
         + some_names(lacking);
}

void web_certificate::reload_if_due() {
  auto now = std::chrono::steady_clock::now();
  if (now < next_reload_)
    return;
  next_reload_ = now + std::chrono::seconds{1};
  outcome_ = read();
}

result<> web_certificate::read() {
  auto chain_texts = chains_.read();
  auto key_texts = keys_.read();
  if (!chain_texts || !key_texts)
    return (chain_texts ? key_texts : chain_texts).error();
  auto chain_text = join_texts(chain_texts.value());
  auto key_text = join_texts(key_texts.value());
  auto text = chain_text + key_text;
  if (!sites_.empty() && text == text_)
    return ok();
  auto chain = read_certificates(chain_text);
  auto secrets = read_private_keys(key_text);
  auto refuse = [](const std::filesystem::path& file, const std::string& why) {
    return error{ec::invalid_argument, file.string() + ' ' + why};
  };
  if (chain.empty())
    return refuse(files_.chain, "has no certificate in PEM format");
  // Accept a partly damaged chain only if no intact one is loaded.
  auto is_whole = count_pem_boundaries(chain_text) == 2 * chain.size();
  if (!is_whole && is_whole_)
    return refuse(files_.chain, "has a damaged certificate");
  if (secrets.empty())
    return refuse(files_.key,
                  "has no private key in PEM format without a password");
  auto made = make_sites(chain_texts.value(), secrets);
  if (!made)
    return refuse(files_.chain, "cannot be used: " + made.error().message);
  // A key without its certificate may mean that one site is in the middle of a
  // renewal.
  if (made.value().empty()
      || made.value().size() < std::min(secrets.size(), sites_.size()))
    return refuse(files_.key, "is not the key of the first certificate in "
                                + files_.chain.string());
  for (auto& former : sites_) {
    auto is_it = [&](auto& x) { return to_pem(x) == to_pem(former.own); };
    if (std::ranges::any_of(chain, is_it)
        && std::ranges::none_of(made.value(), is_it, &site::own))
      return refuse(files_.key,
                    "no longer contains the key of one of its certificates");
  }
  sites_ = std::move(made.value());
  choose_by_host(sites_);
  is_whole_ = is_whole;
  text_ = std::move(text);
  return ok();
}

} // namespace coppice::tls
