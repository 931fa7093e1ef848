// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/context.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice::tls {

/// Reads, and re-reads, one PEM file or the *.pem, *.crt and *.key files in a
/// folder and its direct subfolders. Files belong to the same site if they are
/// in the same subfolder, or at the top level with the same stem.
class pem_files {
public:
  explicit pem_files(std::filesystem::path from) : from_(std::move(from)) {}

  /// Returns the texts. A site with a file that cannot be read keeps its former
  /// texts, if it had any.
  /// @returns An error if that leaves nothing.
  result<std::vector<std::string>> read();

  /// Returns why the last `read` has left out a site; empty if it has not.
  const std::string& problem() const {
    return problem_;
  }

private:
  std::filesystem::path from_;
  std::map<std::filesystem::path, std::vector<std::string>> texts_by_site_;
  std::string problem_;
};

/// Returns a site for each certificate in *texts* whose key is in *secrets*,
/// with the issuers that follow it. If a certificate occurs more than once, the
/// longest chain is used.
result<std::vector<site>> make_sites(const std::vector<std::string>& texts,
                                     const std::vector<key>& secrets);

} // namespace coppice::tls
