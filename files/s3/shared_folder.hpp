// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/s3/calls.hpp"

// Does in a folder of a shared file system what `calls.hpp` does in S3. Errors
// are `unreachable`, and begin with "files.store: ".

namespace coppice::s3 {

/// Runs the calls whose bucket is a shared folder, and skips the others.
result<> run_folder_calls(std::vector<call>& xs,
                          const std::function<bool()>& is_cancelled);

/// Returns the keys of one subfolder.
result<key_page> list_folder_keys(const proto::Bucket& bucket,
                                  const std::string& token,
                                  std::string_view within);

} // namespace coppice::s3
