// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// A path names a task by its place in another: an id, then names of jobs and at
// most one number of a piece, as in 3.1.13/price/5. An id alone is a path, too.

namespace coppice {

/// Checks the form of a path.
/// @returns `ec::invalid_argument`
result<> check_task_path(std::string_view text);

/// Finds the ids that paths stand for. Does no I/O: the caller sends `next` and
/// passes the reply on, until it `is_done`. It never lists pieces, and asks
/// nothing for an id alone.
class path_finder {
public:
  /// @param stale See `Request.stale`.
  explicit path_finder(std::vector<std::string> paths, bool stale = false);

  bool is_done() const noexcept {
    return found_.size() == paths_.size();
  }

  /// @pre `!is_done()`
  const proto::Request& next() const noexcept {
    return pending_request_;
  }

  /// @pre *x* does not refuse the request as a whole.
  void on_reply(const proto::Reply& x);

  /// Returns an id for each path, or why there is none.
  /// @pre `is_done()`
  const std::vector<result<std::string>>& found() const noexcept {
    return found_;
  }

private:
  /// An id or an error; `nullopt` if `pending_request_` must be answered first.
  using finding = std::optional<result<std::string>>;

  /// The jobs of a run, as far as they have been listed.
  struct job_list {
    std::map<std::string, std::string> ids;
    std::string next_page;
    bool is_complete = false;
  };

  void advance();

  finding follow(const std::string& path);

  /// Finds a part of the task *id*, which users know as *whole*.
  finding find_part(const std::string& id, const std::string& whole,
                    const std::string& name);

  finding find_job(const std::string& run, const std::string& whole,
                   const std::string& name);

  finding find_piece(const proto::Pieces& all, const std::string& whole,
                     const std::string& number);

  /// Returns a task that was already fetched. Otherwise prepares a request for
  /// it and returns null.
  const result<proto::Task>* look_up(const std::string& id);

  std::vector<std::string> paths_;
  std::vector<result<std::string>> found_;
  std::map<std::string, result<proto::Task>> tasks_;
  std::map<std::string, job_list> runs_;
  proto::Request pending_request_;
};

/// Returns the only task of a reply, or why there is none.
/// @param id The task that was asked for.
result<proto::Task> only_task(const proto::Reply& x, const std::string& id);

} // namespace coppice
