// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/context.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace coppice::tls {

/// Reads a file, or the files *.pem, *.crt and *.key of a folder and of the
/// folders in it.
result<std::vector<std::string>>
read_pem_files(const std::filesystem::path& from);

/// Returns a site for each certificate in *texts* that has its key in
/// *secrets*, with the issuers that follow it. Of those that are the same, the
/// longest chain counts.
result<std::vector<site>> make_sites(const std::vector<std::string>& texts,
                                     const std::vector<key>& secrets);

} // namespace coppice::tls
