// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <span>
#include <string_view>

namespace coppice {

/// The content of a file in one encoding.
struct web_content {
  /// The ETag, with its quotes.
  std::string_view tag;
  std::string_view bytes;
};

/// A file of the dashboard, as sent to browsers.
struct web_file {
  std::string_view path;
  std::string_view type;
  web_content plain;
  web_content gzipped;
};

/// Returns all files; none if the program was built without the dashboard.
std::span<const web_file> dashboard_files();

} // namespace coppice
