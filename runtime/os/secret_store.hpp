// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/text/task_token.hpp"

#include <google/protobuf/message.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// The folder `worker.secrets`. It remembers each text that it has read, to
/// mask it. For any thread; blocks on the disk.
class secret_store {
public:
  /// Reads all secrets, and writes nothing.
  /// @param dir Empty: it masks only the tokens of attempts.
  /// @param memory File for the texts that commands have got: they and their
  ///               output outlast both the node's process and a change of a
  ///               secret.
  static result<std::shared_ptr<secret_store>>
  open(std::filesystem::path dir, std::filesystem::path memory);

  bool has_folder() const noexcept {
    return !dir_.empty();
  }

  /// Returns the names of the secrets that were usable at the start. Those of a
  /// product are PRODUCT/NAME.
  const std::set<std::string>& names() const noexcept {
    return names_;
  }

  /// Says why a file of the folder is not among those, if there is any.
  std::optional<std::string> trouble(const std::string& node);

  /// Returns the present text of a secret for a command, without a final line
  /// end.
  result<std::string> hand_out(const std::string& name);

  /// Overwrites each secret in *text* with as many asterisks.
  void mask(std::string& text) const;

  /// Does that for all texts in *x*.
  void mask(google::protobuf::Message& x) const;

  /// Does that for bytes from *offset* in a file, even if they have only a part
  /// of a secret.
  void mask(std::string& part, int fd, uint64_t offset) const;

private:
  secret_store(std::filesystem::path dir, std::filesystem::path memory)
    : dir_(std::move(dir)),
      memory_(std::move(memory)) {}

  /// Returns the names of all files but hidden ones and backups of editors.
  result<std::set<std::string>> list() const;

  result<std::string> read(const std::string& name);

  void remember(const std::string& whole);

  std::filesystem::path dir_;
  std::filesystem::path memory_;
  std::set<std::string> names_;
  mutable std::mutex mutex_;
  /// What *memory_* has, the oldest first.
  std::vector<std::string> handed_out_;
  std::set<std::string> masked_;
  size_t longest_ = max_task_token_bytes;
};

/// Null on a node that is not a worker.
using secret_store_ptr = std::shared_ptr<secret_store>;

} // namespace coppice
