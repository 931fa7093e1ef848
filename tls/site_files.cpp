// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/site_files.hpp"

#include "runtime/os/files.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <set>

namespace coppice::tls {

result<std::vector<std::string>>
read_pem_files(const std::filesystem::path& from) {
  namespace fs = std::filesystem;
  std::set<fs::path> files;
  std::error_code err;
  if (!fs::is_directory(from, err))
    files.insert(from);
  else
    for (fs::recursive_directory_iterator
           i{from, fs::directory_options::follow_directory_symlink, err},
         end;
         !err && i != end; i.increment(err)) {
      if (i.depth() > 0)
        i.disable_recursion_pending();
      if (auto kind = i->path().extension();
          kind == ".pem" || kind == ".crt" || kind == ".key")
        files.insert(i->path());
    }
  if (err && !files.contains(from))
    return file_refusal(from, "cannot be read", err.value());
  std::vector<std::string> out;
  for (auto& file : files) {
    auto text = read_file(file);
    if (!text)
      return text.error();
    out.push_back(std::move(text.value()));
  }
  return out;
}

result<std::vector<site>> make_sites(const std::vector<std::string>& texts,
                                     const std::vector<key>& secrets) {
  auto secret_of = [&](const certificate& x) {
    auto found = std::ranges::find_if(
      secrets, [&](auto& y) { return is_same_key(y, key_of(x)); });
    return found == secrets.end() ? nullptr : *found;
  };
  std::vector<std::vector<certificate>> chains;
  for (auto& text : texts) {
    auto all = read_certificates(text);
    for (auto own = all.begin(); own != all.end() && secret_of(*own);) {
      auto next = std::find_if(own + 1, all.end(), secret_of);
      auto same = std::ranges::find_if(chains, [&](auto& x) {
        return X509_cmp(x.front().get(), own->get()) == 0;
      });
      if (same == chains.end())
        chains.emplace_back(own, next);
      else if (std::ssize(*same) < next - own)
        same->assign(own, next);
      own = next;
    }
  }
  std::vector<site> out;
  for (auto& chain : chains) {
    auto made = web_context(secret_of(chain.front()), chain);
    if (!made)
      return made.error();
    out.push_back({chain.front(), made.value()});
  }
  return out;
}

} // namespace coppice::tls
