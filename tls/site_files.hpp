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

/// Reads a file again and again, or the files *.pem, *.crt and *.key of a
/// folder and of the folders in it. The files of one inner folder belong to one
/// site, and so do those beside them that have the same stem.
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

/// Returns a site for each certificate in *texts* that has its key in
/// *secrets*, with the issuers that follow it. Of those that are the same, the
/// longest chain counts.
result<std::vector<site>> make_sites(const std::vector<std::string>& texts,
                                     const std::vector<key>& secrets);

} // namespace coppice::tls
