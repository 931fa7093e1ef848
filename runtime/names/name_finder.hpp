// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The rules for everything that users may write in place of a task id.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/task_path.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Checks that *text* could be an id, a path, a name or a Slurm id.
/// @returns `invalid_argument`
result<> check_task_name(std::string_view text);

/// Answers a `ResolveRequest`. A text begins with the first of these that
/// exists: a task id, PRODUCT/FLOW for the last run, the name of one of the
/// caller's tasks, or a Slurm id. The rest is a path.
///
/// Does no I/O: the caller sends `next` with the rights of the user, and passes
/// the reply on, until there is an `answer`.
class name_finder {
public:
  explicit name_finder(const proto::Request& x);

  /// @pre There is no `answer`.
  proto::Request next() const;

  void on_reply(const proto::Reply& x);

  const std::optional<proto::Reply>& answer() const noexcept {
    return answer_;
  }

private:
  using item = proto::ResolveReply::Item;

  /// The outcome of one way to read a name.
  enum class match : uint8_t { none, found, needs_reply };

  void advance();

  // The following functions start over after each reply, and get the earlier
  // replies again. They put a path that begins with an id into *out*, or an
  // error.

  match find_start(const std::string& text, item& out);

  match find_last_run(const std::string& text, item& out);

  /// @param length How much of *text* is the name.
  match find_named(const std::string& text, size_t length, item& out);

  match find_slurm_job(const std::string& text, item& out);

  /// Lists up to *limit* tasks that pass *test*.
  std::optional<std::vector<proto::Task>> list(proto::Request x, size_t limit,
                                               const auto& test);

  /// Returns the reply to *x*, or null if it has yet to be asked.
  const proto::Reply* reply_to(const proto::Request& x);

  proto::ResolveRequest wanted_;
  bool is_stale_;
  proto::ResolveReply found_;
  /// The replies for the current name, and how many have been used.
  std::vector<proto::Reply> replies_;
  size_t used_ = 0;
  proto::Request pending_;
  /// Follows the paths, once all begin with ids.
  std::optional<path_finder> paths_;
  std::optional<proto::Reply> answer_;
};

} // namespace coppice
