// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/site_files.hpp"

#include "runtime/os/files.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <set>

namespace coppice::tls {

namespace {

using site_paths
  = std::map<std::filesystem::path, std::set<std::filesystem::path>>;

result<site_paths> list_sites(const std::filesystem::path& from) {
  namespace fs = std::filesystem;
  std::error_code err;
  if (!fs::is_directory(from, err))
    return site_paths{{from, {from}}};
  auto is_pem = [](const fs::path& x) {
    return x.extension() == ".pem" || x.extension() == ".crt"
           || x.extension() == ".key";
  };
  site_paths out;
  for (fs::directory_iterator i{from, err}, end; !err && i != end;
       i.increment(err)) {
    auto& path = i->path();
    std::error_code inner;
    if (!fs::is_directory(path, inner)) {
      if (is_pem(path))
        out[from / path.stem()].insert(path);
      continue;
    }
    for (fs::directory_iterator j{path, inner}; !inner && j != end;
         j.increment(inner))
      if (is_pem(j->path()))
        out[path].insert(j->path());
    if (inner)
      out[path] = {path}; // Reading it fails with the same error.
  }
  if (err)
    return file_refusal(from, "cannot be read", err.value());
  return out;
}

result<std::vector<std::string>>
read_site(const std::set<std::filesystem::path>& files) {
  std::vector<std::string> out;
  for (auto& file : files)
    out.push_back(COPPICE_TRY(read_file(file)));
  return out;
}

} // namespace

result<std::vector<std::string>> pem_files::read() {
  problem_.clear();
  auto sites = COPPICE_TRY(list_sites(from_));
  std::erase_if(texts_by_site_,
                [&](auto& x) { return !sites.contains(x.first); });
  std::vector<std::string> out;
  for (auto& [name, files] : sites) {
    auto& texts = texts_by_site_[name];
    if (auto fresh = read_site(files))
      texts = std::move(fresh.value());
    else if (problem_.empty())
      problem_ = fresh.error().message;
    out.insert(out.end(), texts.begin(), texts.end());
  }
  if (out.empty() && !problem_.empty())
    return error{ec::storage_failure, problem_};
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
    auto made = COPPICE_TRY(web_context(secret_of(chain.front()), chain));
    out.push_back({chain.front(), made});
  }
  return out;
}

} // namespace coppice::tls
