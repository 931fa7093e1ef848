// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/context.hpp"
#include "tls/site_files.hpp"

#include <chrono>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace coppice::tls {

/// HTTPS certificates that are reloaded from files that other programs write.
/// Thread-safe.
class web_certificate {
public:
  struct files {
    /// Each certificate is followed by those of its issuers. Both may be
    /// folders.
    std::filesystem::path chain;
    std::filesystem::path key;
  };

  /// @returns An error that names a file.
  static result<std::shared_ptr<web_certificate>> open(files x);

  /// Returns the last usable contents of the files. Reads them at most once a
  /// second.
  context get();

  /// Sets the hosts that visitors may ask for.
  void expect_hosts(std::vector<std::string> xs);

  /// Returns a warning if the files are unusable, a certificate expires soon,
  /// or a host has no certificate.
  std::optional<std::string> trouble(int64_t now);

private:
  explicit web_certificate(files x)
    : files_(std::move(x)),
      chains_(files_.chain),
      keys_(files_.key) {}

  void reload_if_due();

  result<> read();

  files files_;
  pem_files chains_;
  pem_files keys_;
  std::mutex mutex_;
  std::chrono::steady_clock::time_point next_reload_{};
  /// The PEM text that was last loaded, to detect changes.
  std::string text_;
  /// Not empty once it is open.
  std::vector<site> sites_;
  std::vector<std::string> hosts_;
  /// Whether every certificate in the chain could be read.
  bool is_whole_ = false;
  result<> outcome_ = ok();
};

} // namespace coppice::tls
